"""Verifies an Outvote receipt offline, using only the standard library of Python 3.15.

    python3 verify_receipt.py receipt.json committee.toml

For a valid receipt, prints what it proves. Otherwise prints "invalid: reason" on standard error and exits
with 1. The `borders` of the committee file are trusted without being verified.

reference/receipt.md specifies the file formats, the byte encoding and the verification steps.
"""

import hashlib
import json
import re
import sys
import tomllib
from pathlib import Path
from typing import Any

type Json = Any  # A value from a JSON or TOML file. Its type is checked where it is used.
type Point = tuple[int, int, int, int]  # The extended coordinates X, Y, Z and T of a curve point.

MAX_RECEIPT_BYTES = 16 * 1024 * 1024
MAX_ANSWER_BYTES = 1024 * 1024
MAX_CONTROL_BYTES = 16 * 1024
MAX_HEADERS, MAX_FINAL_BLOCK_HEADERS = 256, 4096
MAX_BATCHES, MAX_PATH_STEPS, MAX_REPLICAS = 8, 32, 128
NESTED_LEVELS = 5

COMMIT, REPLY, APPROVAL, CONSENT = 5, 12, 17, 18  # The kinds of signed messages.
FORMATS = PLAIN, WITH_LINEAGE, NESTED = "outvote-receipt/1", "outvote-receipt/2", "outvote-receipt/3"
MODES = ("byzantine", "federated")
RESULT_KINDS = ("applied", "held", "duplicate", "nonce-reused", "too-far", "refused")
POSTPONED = ("too-many-new-sessions", "too many new sessions at once; try again in a second")

PRIME = 2**255 - 19
GROUP_ORDER = 2**252 + 27742317777372353535851937790883648493
CURVE_D = -121665 * pow(121666, -1, PRIME) % PRIME
BASE_POINT = (4 * pow(5, -1, PRIME) % PRIME).to_bytes(32, "little")
IDENTITY: Point = (0, 1, 1, 0)


def require(condition: object, reason: str) -> None:
    if not condition:
        raise ValueError(reason)


def require_fields(value: Json, what: str, names: str) -> None:
    """Checks that the value is an object with exactly the fields in the space-separated `names`."""
    is_exact = type(value) is dict and set(value) == set(names.split())
    require(is_exact, f"{what} must be an object with exactly these fields: {names}")


def require_list(value: Json, name: str, shortest: int, longest: int) -> None:
    fits = type(value) is list and shortest <= len(value) <= longest
    require(fits, f"`{name}` must be a list of {shortest} to {longest} items")


def number_field(record: Json, name: str, width: int) -> bytes:
    """Checks that a field is an unsigned integer of `width` bytes, and returns its encoding."""
    value = record[name]
    require(type(value) is int and 0 <= value < 256**width, f"`{name}` must be a u{8 * width} integer")
    return encode_number(value, width)


def hex_field(record: Json, name: str, size: int | None = None) -> bytes:
    """Decodes a field of lower-case hexadecimal digits. `size` is the required number of bytes."""
    text = record[name]
    is_hex = type(text) is str and len(text) % 2 == 0 and re.fullmatch("[0-9a-f]*", text)
    require(is_hex, f"`{name}` must be pairs of lower-case hexadecimal digits")
    require(size is None or len(text) == 2 * size, f"`{name}` must be {size} bytes long")
    return bytes.fromhex(text)


def encode_number(value: int, width: int) -> bytes:
    return value.to_bytes(width, "little")


def decode_number(data: bytes) -> int:
    return int.from_bytes(data, "little")


def encode_bytes(data: bytes) -> bytes:
    return encode_number(len(data), 4) + data


def encode_list(items: list[bytes]) -> bytes:
    return encode_number(len(items), 4) + b"".join(items)


def decode_list(data: bytes, item_size: int) -> tuple[list[bytes], bytes]:
    """Returns the items of the list at the start of `data`, and the bytes after the list."""
    end = 4 + item_size * decode_number(data[:4])
    require(end <= len(data), "an encoded committee or membership change is truncated")
    return [data[start : start + item_size] for start in range(4, end, item_size)], data[end:]


def sha256(*parts: bytes) -> bytes:
    return hashlib.sha256(b"".join(parts)).digest()


def add_points(first: Point, second: Point) -> Point:
    """Adds two points of the Ed25519 curve. The formulas also work for doubling a point."""
    (x1, y1, z1, t1), (x2, y2, z2, t2) = first, second
    a, b = (y1 - x1) * (y2 - x2) % PRIME, (y1 + x1) * (y2 + x2) % PRIME
    c, d = 2 * t1 * t2 * CURVE_D % PRIME, 2 * z1 * z2 % PRIME
    e, f, g, h = b - a, d - c, d + c, b + a
    return e * f % PRIME, g * h % PRIME, f * g % PRIME, e * h % PRIME


def multiply_point(scalar: int, point: Point) -> Point:
    product = IDENTITY
    while scalar:
        if scalar & 1:
            product = add_points(product, point)
        point, scalar = add_points(point, point), scalar >> 1
    return product


def points_equal(first: Point, second: Point) -> bool:
    (x1, y1, z1, _), (x2, y2, z2, _) = first, second
    return (x1 * z2 - x2 * z1) % PRIME == 0 and (y1 * z2 - y2 * z1) % PRIME == 0


def decode_point(encoded: bytes) -> Point:
    """Decodes a point. As ZIP-215 requires, the encoding does not have to be canonical."""
    sign, y = divmod(decode_number(encoded), 2**255)
    x_squared = (y * y - 1) * pow(CURVE_D * y * y + 1, -1, PRIME) % PRIME
    x = pow(x_squared, (PRIME + 3) // 8, PRIME)
    if x * x % PRIME != x_squared:
        x = x * pow(2, (PRIME - 1) // 4, PRIME) % PRIME
    require(x * x % PRIME == x_squared, "a key or signature is not a point on the curve")
    if x % 2 != sign:
        x = -x % PRIME
    return x, y % PRIME, 1, x * y % PRIME


def is_valid_signature(key: bytes, message: bytes, signature: bytes) -> bool:
    """Checks an Ed25519 signature according to ZIP-215."""
    commitment, response = signature[:32], decode_number(signature[32:])
    challenge = decode_number(hashlib.sha512(commitment + key + message).digest()) % GROUP_ORDER
    expected = add_points(decode_point(commitment), multiply_point(challenge, decode_point(key)))
    actual = multiply_point(8 * response, decode_point(BASE_POINT))
    return response < GROUP_ORDER and points_equal(actual, multiply_point(8, expected))


def is_usable_key(key: bytes) -> bool:
    """Returns true if the key is in canonical form and has prime order."""
    point, is_canonical = decode_point(key), decode_number(key) % 2**255 < PRIME
    return is_canonical and point[0] != 0 and points_equal(multiply_point(GROUP_ORDER, point), IDENTITY)


class Committee:
    """The replicas of one epoch. Each member is a consensus key followed by a link key."""

    def __init__(self, encoded: bytes, cluster: bytes) -> None:
        self.members, suffix = decode_list(encoded[74:], 64)
        self.keys = {key for member in self.members for key in (member[:32], member[32:])}
        self.encoded, self.cluster, self.digest = encoded, cluster, sha256(b"outvote/committee", encoded)
        self.epoch, self.mode, self.size = decode_number(encoded[32:40]), encoded[40], len(self.members)
        if self.mode == MODES.index("byzantine"):
            self.min_size, self.max_liars, self.quorum = 4, (self.size - 1) // 3, (2 * self.size + 2) // 3
            self.change_limit = self.max_liars
        else:
            self.min_size, self.max_liars, self.quorum = 1, 0, self.size // 2 + 1
            self.change_limit = max(self.size - self.quorum, 1)
        in_cluster = suffix == cluster if self.epoch else not suffix and self.digest == cluster
        require(in_cluster, "the committee does not match `cluster`")
        self.validate()

    def validate(self) -> None:
        require(self.mode < len(MODES) and self.encoded[41] < 2, "a committee has a bad `mode` or `demo`")
        require(any(self.encoded[42:50]) and any(self.encoded[50:58]), "a checkpoint setting is 0")
        require(self.min_size <= self.size <= MAX_REPLICAS, "a committee has too few or too many replicas")
        require(len(self.keys) == 2 * self.size, "a key appears twice in a committee")
        require(all(map(is_usable_key, self.keys)), "a key is not canonical or does not have prime order")

    def verify_signature(self, member: bytes, kind: int, body: bytes, signature: bytes) -> None:
        domain = sha256(b"outvote/v1", self.cluster, encode_number(self.epoch, 8), self.digest)
        message = domain + bytes([kind]) + sha256(body)
        require(is_valid_signature(member[:32], message, signature), "a signature does not match its message")

    def verify_signers(self, entries: Json, count: int, kind: int, body: bytes) -> None:
        """Checks that exactly `count` replicas each signed `body` followed by their own number."""
        require(type(entries) is list and len(entries) == count, f"expected a list of {count} signatures")
        previous = -1
        for entry in entries:
            require_fields(entry, "a signature", "replica signature")
            signed_body, replica = body + number_field(entry, "replica", 2), entry["replica"]
            require(previous < replica < self.size, "signers must be distinct members in ascending order")
            self.verify_signature(self.members[replica], kind, signed_body, hex_field(entry, "signature", 64))
            previous = replica


def encode_batch(batch: Json) -> bytes:
    require_fields(batch, "a batch", "author lane_sequence digest count bytes")
    lane = number_field(batch, "author", 2) + number_field(batch, "lane_sequence", 8)
    sizes = number_field(batch, "count", 4) + number_field(batch, "bytes", 4)
    return lane + hex_field(batch, "digest", 32) + sizes


def block_id(header: Json) -> bytes:
    """Checks the format of every field of a header, and returns the header's digest."""
    names = "epoch view sequence parent time_us leader batches payload_root new_view_digest control"
    require_fields(header, "a header", names)
    require_list(header["batches"], "batches", 0, MAX_BATCHES)
    encoded = b"".join(number_field(header, name, 8) for name in ("epoch", "view", "sequence"))
    encoded += hex_field(header, "parent", 32) + number_field(header, "time_us", 8)
    encoded += number_field(header, "leader", 2) + encode_list(list(map(encode_batch, header["batches"])))
    encoded += hex_field(header, "payload_root", 32)
    has_new_view = header["new_view_digest"] is not None
    encoded += b"\1" + hex_field(header, "new_view_digest", 32) if has_new_view else b"\0"
    control = None if header["control"] is None else hex_field(header, "control")
    require(control is None or len(control) <= MAX_CONTROL_BYTES, "`control` is too long")
    return sha256(encoded, b"\0" if control is None else b"\1" + encode_bytes(control))


class BlockProof:
    """A chain of headers and the COMMIT signatures on the last one. It proves the first block."""

    def __init__(self, proof: Json, max_headers: int) -> None:
        require_fields(proof, "a block proof", "headers commits")
        require_list(proof["headers"], "headers", 1, max_headers)
        self.headers, self.commits = proof["headers"], proof["commits"]
        self.ids = [block_id(header) for header in self.headers]
        self.header, self.sequence, self.id = self.headers[0], self.headers[0]["sequence"], self.ids[0]

    def verify(self, committee: Committee) -> None:
        for offset, header in enumerate(self.headers):
            require(header["epoch"] == committee.epoch, "a header has the wrong epoch")
            require(header["sequence"] == self.sequence + offset, "the headers are not consecutive")
            require(offset == 0 or header["parent"] == self.ids[offset - 1].hex(), "a `parent` is wrong")
        last = self.headers[-1]
        require(last["sequence"] > 0, "block 0 cannot be committed")
        body = b"\1" + number_field(last, "view", 8) + number_field(last, "sequence", 8) + self.ids[-1]
        committee.verify_signers(self.commits, committee.quorum, COMMIT, body)

    def verify_as_final(self, committee: Committee) -> None:
        """Verifies the proof of the block that ends the committee's epoch."""
        self.verify(committee)
        for offset, header in enumerate(self.headers):
            require((header["control"] is not None) == (offset == 0), "a `control` is missing or misplaced")
            require(not header["batches"], "a final block's proof contains batches")
            require(header["leader"] == header["view"] % committee.size, "a header names the wrong leader")


class MembershipChange:
    """The change in the `control` field of the final block of the `old` committee's epoch."""

    def __init__(self, block: BlockProof, old: Committee) -> None:
        self.block, self.old, control = block, old, hex_field(block.header, "control")
        leaving, rest = decode_list(control[10:], 2)
        self.leaving = [decode_number(replica) for replica in leaving]
        self.joining, rest = decode_list(rest, 64)
        self.digest = sha256(control[1 : len(control) - len(rest)])
        self.approvals, rest = decode_list(rest, 66)
        self.consents, rest = decode_list(rest, 64)
        require(control[0] == 1 and not rest, "a final block's `control` is not a membership change")
        self.mode, self.expires_us = control[1], decode_number(control[2:10])

    def verify(self) -> None:
        require(self.block.header["time_us"] <= self.expires_us, "a membership change had expired")
        entries = [{"replica": decode_number(raw[:2]), "signature": raw[2:].hex()} for raw in self.approvals]
        self.old.verify_signers(entries, self.old.quorum, APPROVAL, self.digest)
        require(len(self.consents) == len(self.joining), "each joining replica must sign exactly one consent")
        for member, consent in zip(self.joining, self.consents, strict=True):
            self.old.verify_signature(member, CONSENT, self.digest + member[:32], consent)

    def next_members(self) -> list[bytes]:
        """Numbers the replicas of the next committee according to rule H1."""
        require(self.leaving == sorted(set(self.leaving)), "leaving replicas must be in ascending order")
        require(all(replica < self.old.size for replica in self.leaving), "a leaving replica does not exist")
        members = self.old.members + self.joining[len(self.leaving) :]
        for replica, member in zip(self.leaving, self.joining, strict=False):
            members[replica] = member
        for replica in reversed(self.leaving[len(self.joining) :]):
            members[replica] = members[-1]
            members.pop()
        return members

    def next_committee(self) -> Committee:
        """Applies the change, and checks that it stays within the limits of rule H4."""
        old, salt = self.old, sha256(b"outvote/border", self.old.digest, self.block.id)
        if old.encoded.startswith(b"rules of") and int.from_bytes(old.encoded[8:10], "big") > 1:
            salt = old.encoded[:10] + salt[10:]
        settings = salt + encode_number(old.epoch + 1, 8) + bytes([self.mode]) + old.encoded[41:74]
        new = Committee(settings + encode_list(self.next_members()) + old.cluster, old.cluster)
        require(self.leaving or self.joining or new.mode != old.mode, "a membership change changes nothing")
        require(len(self.leaving) <= old.change_limit, "too many replicas leave at once")
        require(len(self.joining) <= new.change_limit or old.size == 1, "too many replicas join at once")
        return new


def key_field(table: Json, name: str) -> bytes:
    """Decodes 32 bytes from the committee file, whose hexadecimal digits may be upper or lower case."""
    require(type(table[name]) is str, f"`{name}` must be a string")
    return hex_field({name: table[name].lower()}, name, 32)


def encode_committee(file: Json) -> bytes:
    require(file["mode"] in MODES, "`mode` must be byzantine or federated")
    encoded = key_field(file, "genesis_salt") + number_field(file, "epoch", 8)
    encoded += bytes([MODES.index(file["mode"]), file["demo"]])
    for name in ("checkpoint_interval", "checkpoint_bytes", "tenure_blocks", "tenure_ms"):
        encoded += number_field(file, name, 8)
    members = [key_field(entry, "consensus_key") + key_field(entry, "link_key") for entry in file["member"]]
    return encoded + encode_list(members)


def decode_final_block(proof: bytes) -> tuple[int, bytes]:
    """Returns the sequence number and ID of a final block from the committee file's `borders`."""
    require(len(proof) > 106, "an entry of `borders` is truncated")
    control_start = 108 + 32 * proof[106]  # Byte 106 is 1 if the header has a `new_view_digest`.
    header_end = control_start + 4 + decode_number(proof[control_start : control_start + 4])
    return decode_number(proof[20:28]), sha256(proof[4:header_end])


class History:
    """The committees and final blocks that the committee file and the receipt show, in order of epoch."""

    def __init__(self, committee_file: Path) -> None:
        try:
            file = tomllib.loads(committee_file.read_bytes().decode())
            require(type(file["demo"]) is bool, "`demo` must be true or false")
            borders = [bytes.fromhex(entry) for entry in file.get("borders", [])]
            first = borders[0] if borders else encode_committee(file)
            self.committees = [Committee(first, key_field(file, "cluster"))]
            self.final_blocks = [decode_final_block(proof) for proof in borders[1:]]
        except KeyError as error:
            raise ValueError(f"committee file: the field {error} is missing") from error
        except (ValueError, TypeError, RecursionError) as error:
            raise ValueError(f"committee file: {error}") from error

    def follow_lineage(self, lineage: Json) -> None:
        """Verifies each membership change in a receipt, and records the committee that results from it."""
        require_fields(lineage, "`lineage`", "first borders")
        require(hex_field(lineage, "first") == self.committees[0].encoded, "the first committees differ")
        require(type(lineage["borders"]) is list and lineage["borders"], "`borders` must be a non-empty list")
        for proof in lineage["borders"]:
            block, committee = BlockProof(proof, MAX_FINAL_BLOCK_HEADERS), self.committees[-1]
            block.verify_as_final(committee)
            self.record_final_block(block, committee.epoch)
            change = MembershipChange(block, committee)
            change.verify()
            used_keys = {key for earlier in self.committees for key in earlier.keys}
            for member in change.joining:
                require(used_keys.isdisjoint((member[:32], member[32:])), "a joining key was used before")
            self.committees.append(change.next_committee())

    def record_final_block(self, block: BlockProof, epoch: int) -> None:
        """Records an epoch's final block, or compares it with the one from the committee file."""
        if len(self.final_blocks) == epoch:
            self.final_blocks.append((block.sequence, block.id))
        matches = epoch < len(self.final_blocks) and self.final_blocks[epoch] == (block.sequence, block.id)
        require(matches, "a final block differs from the one in the committee file")
        previous_sequence = self.final_blocks[epoch - 1][0] if epoch else 0
        require(block.sequence > previous_sequence, "the sequence numbers of final blocks must increase")

    def verify_block(self, proof: Json) -> BlockProof:
        """Verifies a block proof with the committee of its epoch."""
        block = BlockProof(proof, MAX_HEADERS)
        epoch = sum(sequence < block.sequence for sequence, _ in self.final_blocks)
        require(epoch < len(self.committees), "a block comes after the end of the receipt's last epoch")
        block.verify(self.committees[epoch])
        return block


def parse_step(step: Json, side: str) -> bytes:
    require_fields(step, "a Merkle step", side)
    return hex_field(step, side, 32)


def follow_path(node: bytes, steps: Json, name: str) -> bytes:
    """Returns the root that the Merkle steps lead to from `node`."""
    require_list(steps, name, 0, MAX_PATH_STEPS)
    for step in steps:
        if type(step) is dict and "left" in step:
            node = sha256(b"\1", parse_step(step, "left"), node)
        else:
            node = sha256(b"\1", node, parse_step(step, "right"))
    return node


def follow_nested_path(node: bytes, index: int, steps: Json) -> bytes:
    """Returns the top node of a nested request's own tree, which has four children per node."""
    require_list(steps, "payload_path", 3 * NESTED_LEVELS, MAX_PATH_STEPS)
    require(index < 4**NESTED_LEVELS, "`index` is too high for a nested request")
    for start in range(0, 3 * NESTED_LEVELS, 3):
        index, position = divmod(index, 4)
        left = [parse_step(step, "left") for step in steps[start : start + position]]
        right = [parse_step(step, "right") for step in steps[start + position : start + 3]]
        node = sha256(b"\3", *left, node, *right)
    return node


def compute_payload_root(operation: Json, steps: Json, is_nested: bool) -> bytes:
    """Checks the format of an operation, and returns the root that its Merkle path leads to."""
    require_fields(operation, "`operation`", "session nonce index request author query payload")
    require(type(operation["query"]) is bool, "`query` must be true or false")
    session, request, author = (hex_field(operation, name, 32) for name in ("session", "request", "author"))
    nonce, index = number_field(operation, "nonce", 8), number_field(operation, "index", 4)
    query, payload = bytes([operation["query"]]), hex_field(operation, "payload")
    if not is_nested:
        leaf = sha256(b"\0", session, nonce, index, request, author, query, sha256(payload))
        return follow_path(leaf, steps, "payload_path")
    leaf = sha256(b"\2", request, index, query, b"\0" if author == session else b"\1" + author, payload)
    request_leaf = sha256(b"\4", session, nonce, request, follow_nested_path(leaf, operation["index"], steps))
    return follow_path(request_leaf, steps[3 * NESTED_LEVELS :], "payload_path")


def encode_answer(answer: Json) -> bytes:
    require(type(answer) is dict and set(answer) in ({"done"}, {"refused"}), "`answer` has an unknown form")
    if "done" in answer:
        done = hex_field(answer, "done")
        require(len(done) <= MAX_ANSWER_BYTES, "`done` is too long")
        return b"\0" + encode_bytes(done)
    require_fields(answer["refused"], "`refused`", "code message")
    code, message = answer["refused"]["code"], answer["refused"]["message"]
    require(type(code) is str and type(message) is str, "`code` and `message` must be strings")
    return b"\1" + encode_bytes(code.encode()) + encode_bytes(message.encode())


def compute_result_root(operation: Json, result: Json, steps: Json) -> bytes:
    """Checks the format of a result, and returns the root that its Merkle path leads to."""
    require_fields(result, "`result`", "kind answer")
    require(result["kind"] in RESULT_KINDS, "the result's `kind` is unknown")
    leaf = hex_field(operation, "request", 32) + number_field(operation, "index", 4)
    leaf += bytes([RESULT_KINDS.index(result["kind"])]) + sha256(encode_answer(result["answer"]))
    return follow_path(sha256(b"\0", leaf), steps, "result_path")


def parse_json_object(pairs: list[tuple[str, Json]]) -> dict[str, Json]:
    require(len(dict(pairs)) == len(pairs), "a field appears twice")
    return dict(pairs)


def parse_json_integer(text: str) -> int:
    require(not text.startswith("-"), "a number has a minus sign")
    return int(text)


def load_receipt(path: Path) -> Json:
    """Reads a receipt, and checks its size, its `format` and the names of its top-level fields."""
    data = path.read_bytes()
    require(len(data) <= MAX_RECEIPT_BYTES, "the receipt is larger than 16 MiB")
    try:
        receipt = json.loads(data.decode(), object_pairs_hook=parse_json_object, parse_int=parse_json_integer)
    except (ValueError, RecursionError) as error:
        raise ValueError(f"cannot parse the receipt: {error}") from error
    require(type(receipt) is dict and receipt.get("format") in FORMATS, "the receipt has no known `format`")
    names = "format cluster operation payload_path ordered released result result_path replies"
    has_lineage = receipt["format"] == WITH_LINEAGE or (receipt["format"] == NESTED and "lineage" in receipt)
    require_fields(receipt, "the receipt", f"{names} lineage" if has_lineage else names)
    return receipt


def verify_receipt(receipt: Json, history: History) -> BlockProof:
    """Returns the block that executed the operation. Raises ValueError if the receipt is invalid."""
    require(hex_field(receipt, "cluster") == history.committees[0].cluster, "the two `cluster` fields differ")
    if "lineage" in receipt:
        history.follow_lineage(receipt["lineage"])
    executing = ordered = history.verify_block(receipt["ordered"])
    root = compute_payload_root(receipt["operation"], receipt["payload_path"], receipt["format"] == NESTED)
    require(root == hex_field(ordered.header, "payload_root"), "the operation is not in the block")
    if receipt["released"] is not None:
        executing = history.verify_block(receipt["released"])
        require(executing.sequence > ordered.sequence, "`released` must be a later block than `ordered`")
    result_root = compute_result_root(receipt["operation"], receipt["result"], receipt["result_path"])
    body = encode_number(executing.sequence, 8) + executing.id + result_root
    committee = history.committees[-1]
    committee.verify_signers(receipt["replies"], committee.max_liars + 1, REPLY, body)
    return executing


def conclusion(result: Json) -> str:
    """Returns `applied`, `not-applied`, or `open` if the result does not show whether the operation ran."""
    kind, refusal = result["kind"], result["answer"].get("refused", {})
    is_postponed = kind == "refused" and (refusal.get("code"), refusal.get("message")) == POSTPONED
    if is_postponed or kind in ("held", "duplicate", "too-far"):
        return "open"
    return "applied" if kind == "applied" else "not-applied"


def main(arguments: list[str]) -> int:
    """Verifies the files that the arguments name, and returns the exit code."""
    if len(arguments) != 2:
        print("usage: python3 verify_receipt.py receipt.json committee.toml", file=sys.stderr)
        return 2
    try:
        receipt = load_receipt(Path(arguments[0]))
        block = verify_receipt(receipt, History(Path(arguments[1])))
    except (ValueError, OSError) as error:
        print(f"invalid: {error}", file=sys.stderr)
        return 1
    author, payload = receipt["operation"]["author"], hex_field(receipt["operation"], "payload")
    print(f"{receipt['result']['kind']} at sequence {block.sequence} by {author} payload {payload!r}")
    print(f"conclusion: {conclusion(receipt['result'])}")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
