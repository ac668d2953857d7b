"""Installs and runs the artifacts in a directory. `cargo xtask package --check` starts this."""

import json
import platform
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

import yaml
from hosts import Failure, Network, emulator, in_root, isolate, require, run, wait_until

ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
NATIVE = platform.machine()
ARTIFACTS = Path(sys.argv[1]).resolve()
BUILT = [
    processor for processor in ARCHITECTURES if (ARTIFACTS / f"outvote-{processor}-linux.tar.gz").exists()
]


def checksums(_: Path) -> None:
    checked = run("sha256sum", "--check", "--strict", "SHA256SUMS", cwd=ARTIFACTS).splitlines()
    require(len(checked) == len(list(ARTIFACTS.iterdir())) - 1, "SHA256SUMS does not list every file")


def unpack_archive(processor: str, directory: Path) -> Path:
    run("tar", "-xzf", ARTIFACTS / f"outvote-{processor}-linux.tar.gz", "-C", directory)
    return directory / "outvote"


def archive(directory: Path, processor: str) -> None:
    prefix = unpack_archive(processor, directory)
    require(
        run(*emulator(processor), prefix / "bin/outvote", "--version").startswith("outvote "), "no version"
    )
    notices = (prefix / "share/doc/outvote/THIRD-PARTY-NOTICES").read_text()
    for expected in ["GNU LESSER GENERAL PUBLIC LICENSE", "aws-lc-sys", "mimalloc", "@noble/curves"]:
        require(expected in notices, f"the licence notices do not mention {expected}")


def install_deb(processor: str, root: Path) -> list[str]:
    (root / "var/lib/dpkg").mkdir(parents=True)
    # The machine's own dpkg settings may exclude manual pages.
    dpkg = ["dpkg", f"--root={root}", "--log=/dev/null", "--force-architecture", "--path-include=*"]
    run(*dpkg, "--install", *ARTIFACTS.glob(f"outvote_*_{ARCHITECTURES[processor]}.deb"))
    return dpkg


def debian_package(directory: Path, processor: str) -> None:
    run("lintian", "--fail-on", "error,warning", *ARTIFACTS.glob(f"outvote_*_{ARCHITECTURES[processor]}.deb"))
    dpkg = install_deb(processor, directory)
    require(run(*dpkg, "--verify") == "", "the installed files do not match the package's checksums")
    run(*emulator(processor), directory / "usr/bin/outvote", "--version")
    require((directory / "usr/share/man/man1/outvote.1.gz").exists(), "the manual page is missing")
    run(*dpkg, "--purge", "outvote")
    require(not (directory / "usr").exists(), "removing the package leaves files behind")


def unpack_image(processor: str, directory: Path) -> tuple[Path, str, dict[str, Any]]:
    """Returns the image's root directory, its name and its configuration."""
    root = directory / "root"
    root.mkdir()
    root.chmod(0o755)
    run("tar", "-xzf", ARTIFACTS / f"outvote-image-{ARCHITECTURES[processor]}.tar.gz", "-C", directory)
    [manifest] = json.loads((directory / "manifest.json").read_text())
    for layer in manifest["Layers"]:
        run("tar", "--numeric-owner", "-xf", directory / layer, "-C", root)
    return root, manifest["RepoTags"][0], json.loads((directory / manifest["Config"]).read_text())


def image(directory: Path, processor: str) -> None:
    root, name, description = unpack_image(processor, directory)
    require(description["architecture"] == ARCHITECTURES[processor], "the image names another processor")
    owner = (root / "data").stat()
    require(owner.st_uid != 0, "/data belongs to root")
    require(
        description["config"]["User"] == f"{owner.st_uid}:{owner.st_gid}", "/data belongs to another user"
    )
    require(
        "BEGIN CERTIFICATE" in (root / "etc/ssl/certs/ca-certificates.crt").read_text(), "no certificates"
    )
    run(*emulator(processor), root / description["config"]["Entrypoint"][0].lstrip("/"), "--version")
    for manifest in ["compose.yaml", "kubernetes.yaml"]:
        require(f"image: {name}\n" in (ARTIFACTS / manifest).read_text(), f"{manifest} does not use {name}")


def kubernetes(_: Path) -> None:
    objects = {one["kind"]: one for one in yaml.safe_load_all((ARTIFACTS / "kubernetes.yaml").read_text())}
    service, budget, replicas = (
        objects[kind]["spec"] for kind in ["Service", "PodDisruptionBudget", "StatefulSet"]
    )
    labels = replicas["template"]["metadata"]["labels"]
    selectors = [service["selector"], budget["selector"]["matchLabels"], replicas["selector"]["matchLabels"]]
    require(selectors == [labels] * 3, "a selector does not match the pods")
    require(replicas["serviceName"] == objects["Service"]["metadata"]["name"], "the pods have no DNS names")
    require(service["publishNotReadyAddresses"], "replicas that are not ready could not find each other")
    require(
        replicas["podManagementPolicy"] == "Parallel", "the first replica would wait for the others forever"
    )
    require(replicas["replicas"] >= 3 * budget["maxUnavailable"] + 1, "evictions could stop the cluster")
    (container,) = replicas["template"]["spec"]["containers"]
    probed = {value["httpGet"]["path"] for key, value in container.items() if key.endswith("Probe")}
    require(probed == {"/livez"}, "an upgrade would stop at the first replica, which waits for the others")


def wait_for_cluster(outvote: Callable[..., str], name: str) -> None:
    def is_connected() -> bool:
        replicas = json.loads(outvote(name, "status", "--output", "json"))["replicas"]
        return len(replicas) == 4 and all(one["reachable"] and not one["cannot_reach"] for one in replicas)

    wait_until("all replicas reach each other", is_connected)


def send_and_read(outvote: Callable[..., str], sender: str, reader: str, text: str) -> None:
    outvote(sender, "chat", "send", "lobby", text)
    wait_until(f"{reader} has the message", lambda: text in outvote(reader, "chat", "history", "lobby"))


def four_hosts(directory: Path) -> str:
    """Runs one replica from each kind of artifact, in root directories with no other program."""
    names = ["script", "deb", "archive", "other"]
    roots = {name: directory / name for name in names}
    for root in roots.values():
        (root / "etc").mkdir(parents=True)
    run("sh", ARTIFACTS / "install.sh", "--from", ARTIFACTS, "--prefix", roots["script"] / "usr")
    install_deb(NATIVE, roots["deb"])
    unpack_archive(NATIVE, roots["archive"]).rename(roots["archive"] / "usr")
    other = next((processor for processor in BUILT if processor != NATIVE), NATIVE)
    unpack_archive(other, roots["other"]).rename(roots["other"] / "usr")
    # A program that obeyed this file would look for the plugin, and then resolve no name at all.
    (roots["archive"] / "etc/nsswitch.conf").write_text("hosts: myhostname [UNAVAIL=return] files\n")

    def command(name: str, *arguments: str) -> list[object]:
        if name == "other":
            # The emulator needs this machine's shared libraries.
            program = [*emulator(other), roots[name] / "usr/bin/outvote"]
            return [*program, *arguments, "--home", roots[name] / "replica"]
        return [*in_root(roots[name]), "/usr/bin/outvote", *arguments, "--home", "/replica"]

    with Network(names, directory) as network:

        def outvote(name: str, *arguments: str) -> str:
            return network.run(name, command(name, *arguments))

        run(
            roots["script"] / "usr/bin/outvote",
            "testnet",
            "-o",
            directory / "net",
            "--hosts",
            ",".join(names),
        )
        for index, name in enumerate(names):
            shutil.copy(network.hosts_file, roots[name] / "etc/hosts")
            (directory / f"net/replica-{index}").rename(roots[name] / "replica")
            network.start(name, command(name, "start"))
        wait_for_cluster(outvote, "archive")
        outvote("script", "chat", "register", "ada")
        send_and_read(outvote, "script", "deb", "Hello from four hosts")
        # From here on, every quorum needs the vote of the replica on the other processor.
        network.stop("deb")
        send_and_read(outvote, "script", "other", "Hello from three hosts")
    return f"one replica is {other}"


def compose(directory: Path) -> None:
    """Runs the services' commands with the image's files, user and environment, as Docker would."""
    root, _, description = unpack_image(NATIVE, directory)
    config, volume = description["config"], directory / "volume"
    services = yaml.safe_load((ARTIFACTS / "compose.yaml").read_text())["services"]
    replicas = [name for name, service in services.items() if "profiles" not in service]
    require(all(service["volumes"] == ["data:/data"] for service in services.values()), "unknown volumes")
    run("cp", "-a", root / "data", volume)

    def container(name: str, arguments: Iterable[str]) -> tuple[str, list[object], dict[str, str]]:
        environment = dict(entry.split("=", 1) for entry in config["Env"]) | services[name].get(
            "environment", {}
        )
        prefix = in_root(root, config["User"], config["WorkingDir"])
        return name, [*prefix, *config["Entrypoint"], *arguments], environment

    with Network(list(services), directory) as network:

        def outvote(name: str, *arguments: str) -> str:
            return network.run(*container(name, arguments))

        shutil.copy(network.hosts_file, root / "etc/hosts")
        run("mount", "--bind", "-o", "ro", root, root)
        run("mount", "--bind", volume, root / "data")
        try:
            outvote("init", *services["init"]["command"])
            for name in replicas:
                network.start(*container(name, services[name].get("command", config["Cmd"])))
            wait_for_cluster(outvote, replicas[0])
            for name in replicas:
                mapping = services[name]["ports"][0]
                check_published_port(network, name, mapping)
                address = f"http://{mapping.rsplit(':', 1)[0]}/#"
                require(address in outvote(name, "chat", "owner-link"), f"{name} has no link to {address}")
            outvote(replicas[0], "chat", "register", "ada")
            send_and_read(outvote, replicas[0], replicas[3], "Hello from a container")
            for name in replicas:
                network.stop(name)
        finally:
            run("umount", "--lazy", root)


def check_published_port(network: Network, name: str, mapping: str) -> None:
    published, inner = mapping.rsplit(":", 1)
    request = urllib.request.Request(
        f"http://{network.addresses[name]}:{inner}/", headers={"Host": published}
    )
    without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    require(
        b"<script" in without_proxy.open(request, timeout=60).read(), f"{name} does not serve the web app"
    )
    require("/#" not in network.log(name), f"the log of {name} contains a link")


def main() -> None:
    isolate()
    checks: list[tuple[str, Callable[..., str | None], list[str]]]
    checks = [("checksums", checksums, []), ("Kubernetes manifests (parsed only)", kubernetes, [])]
    check: Callable[..., str | None]
    for processor in BUILT:
        for title, check in [("archive", archive), ("Debian package", debian_package), ("image", image)]:
            checks.append((f"{processor} {title}", check, [processor]))
    if NATIVE in BUILT:
        checks += [("four hosts without a toolchain chat", four_hosts, []), ("compose file", compose, [])]
    else:
        print(f"skip  the clusters, which need the artifacts for {NATIVE}")
    failed = 0
    for title, check, arguments in checks:
        started = time.monotonic()
        with tempfile.TemporaryDirectory() as directory:
            try:
                remark = check(Path(directory), *arguments)
                print(f"ok    {title}{f': {remark}' if remark else ''} ({time.monotonic() - started:.0f} s)")
            except (Failure, OSError, subprocess.TimeoutExpired) as failure:
                failed += 1
                print(f"FAIL  {title}: {failure}")
        sys.stdout.flush()
    print(f"{len(checks) - failed} passed, {failed} failed")
    sys.exit(1 if failed else 0)


main()
