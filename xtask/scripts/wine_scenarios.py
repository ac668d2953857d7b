"""Uses the Windows programs under Wine, and prints one line for each scenario that passes.

Usage: wine_scenarios.py WINDOWS_PROGRAMS_DIRECTORY LINUX_PROGRAM [SCENARIO...]

`cargo xtask platforms` runs this in a network that has only a loopback interface, so all ports are free.
"""

import getpass
import json
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from contextlib import ExitStack, chdir
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

TIMEOUT_SECONDS = 180
PROGRAMS = Path(sys.argv[1]).resolve()
CLEANUP = ExitStack()


def until[T](description: str, check: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not (result := check()):
        assert time.monotonic() < deadline, f"timed out waiting until {description}"
        time.sleep(0.5)
    return result


def is_serving(port: int) -> bool:
    connection = HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_SECONDS)
    try:
        connection.request("GET", "/livez")
        return connection.getresponse().status == 200
    except OSError:
        return False
    finally:
        connection.close()


class Process:
    """A background process, which is killed at the end of the scenario."""

    def __init__(self, command: list[str]) -> None:
        self.log = Path(f"{time.monotonic_ns()}.log")
        with self.log.open("w") as log:
            self.child = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log)
        CLEANUP.callback(self.stop, signal.SIGKILL)

    def expect(self, pattern: str) -> str:
        def search() -> re.Match[str] | None:
            is_running, found = self.child.poll() is None, re.search(pattern, self.log.read_text())
            assert found or is_running, f"{self.child.args!r} has exited"
            return found

        return until(f"{self.log} contains {pattern}", search)[0]

    def stop(self, number: int = signal.SIGINT) -> int:
        """Wine turns SIGINT into Ctrl-C."""
        self.child.send_signal(number)
        return self.child.wait(TIMEOUT_SECONDS)


class Program:
    def __init__(self, *command: str | Path) -> None:
        self.command = [str(word) for word in command]

    def run(self, line: str = "", fails: bool = False) -> str:
        command = self.command + shlex.split(line)
        done = subprocess.run(command, input="", capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
        # Under Wine, a failed command has been seen to exit with 0, so the error message counts too.
        assert (done.returncode != 0 or "\noutvote: " in f"\n{done.stderr}") == fails, done
        return done.stderr if fails else done.stdout

    def json(self, line: str) -> Any:
        return json.loads(self.run(f"{line} --output json"))

    def start(self, line: str) -> Process:
        return Process(self.command + shlex.split(line))

    def expect_history(self, home: str, room: str, texts: list[str]) -> None:
        def read() -> list[str]:
            return [entry["text"] for entry in self.json(f"chat history {room} --home {home}")["messages"]]

        until(f"{room} contains {texts}", lambda: read() == texts)


WINDOWS = Program("wine", PROGRAMS / "outvote.exe")
LINUX = Program(Path(sys.argv[2]).resolve())


def kill_first_replica(home: str, port: int) -> None:
    """Kills a supervised replica, and waits until it has been restarted."""
    pid = WINDOWS.json(f"status --home {home}")["replicas"][0]["pid"]
    Program("wine", "taskkill").run(f"/F /PID {pid}")
    until("the replica is back", lambda: is_serving(port))
    assert WINDOWS.json(f"status --home {home}")["replicas"][0]["pid"] != pid


def demo() -> None:
    """The demo survives a killed replica, stores an encrypted file, and continues in a mixed cluster."""
    running = WINDOWS.start("demo --home demo --port 5000 --no-open")
    running.expect("Ctrl-C")
    Path("sent.bin").write_bytes(os.urandom(300_000))
    for line in ["register ada", "send lobby one", "create secret"]:
        WINDOWS.run(f"chat --home demo {line}")
    index = WINDOWS.json("chat --home demo send secret --file sent.bin")["index"]
    kill_first_replica("demo", 5000)
    WINDOWS.run(f"chat --home demo fetch secret {index} -o received.bin")
    assert Path("received.bin").read_bytes() == Path("sent.bin").read_bytes()
    assert running.stop() == 0

    Program("chmod").run("-R go= demo")
    for number, program in enumerate([LINUX, LINUX, WINDOWS, WINDOWS]):
        program.start(f"start --home demo/replica-{number}").expect("serves http")
    LINUX.run("chat --home demo send lobby two")
    WINDOWS.expect_history("demo", "lobby", ["one", "two"])


def tutorial() -> None:
    """The tutorial's first program delivers a message, and its finished one serves four replicas."""
    printed = Program("wine", PROGRAMS / "first-steps.exe").run()
    assert 'ben reads [Message { sender: "ada", text: "Hello!" }]' in printed, printed
    Path("web").mkdir()
    running = Program("wine", PROGRAMS / "my-chat.exe").start("dev --port 5200")
    running.expect("Ctrl-C")
    assert Path("web/types.js").is_file() and all(is_serving(port) for port in range(5200, 5204))
    assert running.stop() == 0


def gather() -> None:
    """Four machines without addresses form a cluster, with the founder's replica as their relay."""
    relay, names = "127.0.0.1:5400", ["ada", "ben", "cy", "dee"]
    founder, *friends = commands = [
        f"gather --home {name} --name {name} --listen 127.0.0.1:{5500 + number} "
        f"--http 127.0.0.1:{5400 + number} --relays http://{relay} --no-mdns --no-port-mapping"
        for number, name in enumerate(names)
    ]
    codes = ",".join(WINDOWS.json(f"{command} --print-code")["code"] for command in commands)
    inviting = WINDOWS.start(f"{founder} --expect {codes} --https {relay} --behind-proxy")
    token = inviting.expect(r"(?<=gather )ov\S+\s")
    for machine in [inviting, *(WINDOWS.start(f"{friend} --expect {codes} {token}") for friend in friends)]:
        machine.expect("The cluster is byzantine: 4 replicas")
    WINDOWS.run("chat register ada --home ada")
    WINDOWS.run("chat send lobby hello --home ada")
    WINDOWS.run("chat register dee --home dee")
    WINDOWS.expect_history("dee", "lobby", ["hello"])
    assert f"relay http://{relay}: it works" in WINDOWS.run("doctor --home dee")


def backups() -> None:
    """A live backup moves a chat from Linux to Windows, and another moves it back."""
    LINUX.run("testnet -o net --mode federated -n 1 --starting-port 5600")
    home, texts = "net/replica-0", []
    replica = LINUX.start(f"start --home {home}")
    replica.expect("serves http")
    LINUX.run(f"chat register ada --home {home}")
    for source, target, name in [(LINUX, WINDOWS, "windows"), (WINDOWS, LINUX, "linux")]:
        texts.append(f"to-{name}")
        source.run(f"chat send lobby to-{name} --home {home}")
        source.run(f"backup to-{name} --home {home}")
        replica.stop()
        target.run(f"backup verify to-{name}")
        home, replica = name, target.start(f"restore to-{name} --home {name} --successor --yes")
        replica.expect("The replica runs until")
        target.expect_history(home, "lobby", texts)


def service() -> None:
    """The logon task's command runs a replica, restarts it, and ends when the service is removed."""
    WINDOWS.run("testnet -o 'Zoë & co' --mode federated -n 1 --starting-port 5800")
    home = "'Zoë & co/replica-0'"
    assert "without --system" in WINDOWS.run(f"service install --system --home {home}", fails=True)
    CLEANUP.callback(WINDOWS.run, "service remove")
    WINDOWS.run(f"service install --home {home}")
    # Wine registers tasks but never starts them, so this runs the task's command itself.
    task = ElementTree.fromstring(WINDOWS.run(f"service install --print --home {home}"))
    command = " ".join(task.findtext(f".//{{*}}{name}", "") for name in ["Command", "Arguments"])
    assert Program("wine").start(command).child.wait(TIMEOUT_SECONDS) == 0
    until("the replica runs", lambda: is_serving(5800))
    kill_first_replica(home, 5800)
    WINDOWS.run("service remove")
    assert not is_serving(5800) and "serves http" in Path("Zoë & co/replica-0/service.log").read_text()


def passes(scenario: Callable[[], None]) -> bool:
    # The Windows program refuses keys outside the user's profile.
    profile = Path(os.environ["WINEPREFIX"], "drive_c/users", getpass.getuser())
    scratch = tempfile.TemporaryDirectory(dir=profile, ignore_cleanup_errors=True)
    with scratch as directory, chdir(directory), CLEANUP:
        try:
            scenario()
        except Exception:
            for log in sorted(Path().glob("*.log")):
                print(f"--- the end of {log}", *log.read_text().splitlines()[-8:], sep="\n", file=sys.stderr)
            traceback.print_exc()
            return False
    print(f"ok: {scenario.__name__}", flush=True)
    return True


if __name__ == "__main__":
    scenarios = {scenario.__name__: scenario for scenario in [demo, tutorial, gather, backups, service]}
    results = [passes(scenarios[name]) for name in sys.argv[3:] or scenarios]
    sys.exit(not all(results))
