"""Hosts made of Linux namespaces, joined by a bridge that has no route to anywhere else."""

import os
import platform
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any

# Emulated and unoptimised programs are slow.
TIMEOUT_SECONDS = 300
ISOLATED = "OUTVOTE_CHECK_ISOLATED"


class Failure(Exception):
    """A check has failed."""


def require(condition: object, message: str) -> None:
    if not condition:
        raise Failure(message)


def run(*command: object, **options: Any) -> str:
    """Runs a command that must succeed, and returns its standard output."""
    words = [str(word) for word in command]
    done: subprocess.CompletedProcess[str] = subprocess.run(
        words, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT_SECONDS, **options
    )
    require(
        done.returncode == 0, f"`{' '.join(words)}` exited with {done.returncode}\n{done.stdout}{done.stderr}"
    )
    return done.stdout


def wait_until(what: str, condition: Callable[[], bool]) -> None:
    deadline, last = time.monotonic() + TIMEOUT_SECONDS, ""
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except Failure as failure:
            last = str(failure)
        time.sleep(1)
    raise Failure(f"timed out waiting until {what}\n{last}")


def isolate() -> None:
    """Restarts this script in new namespaces. Its mounts, networks and processes end with it."""
    if ISOLATED not in os.environ:
        if os.geteuid() != 0:
            sys.exit("The checks create namespaces, which needs root. Run them with sudo.")
        namespaces = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        command = ["unshare", *namespaces, sys.executable, "-B", *sys.argv]
        os.execvpe(
            "unshare", command, {**os.environ, ISOLATED: "1", "PATH": os.environ["PATH"] + ":/usr/sbin"}
        )
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    run("ip", "link", "set", "lo", "up")


class Network:
    """One network namespace per name. Leaving the `with` block removes them and their processes."""

    def __init__(self, names: Iterable[str], directory: Path) -> None:
        self.addresses = {name: f"192.0.2.{index + 1}" for index, name in enumerate(names)}
        self.directory = directory
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.hosts_file = directory / "hosts"

    def __enter__(self) -> "Network":
        lines = [f"{address} {name}\n" for name, address in self.addresses.items()]
        self.hosts_file.write_text("127.0.0.1 localhost\n" + "".join(lines))
        self.hosts_file.chmod(0o644)
        run("mount", "--bind", self.hosts_file, "/etc/hosts")
        run("ip", "link", "add", "bridge0", "type", "bridge")
        run("ip", "address", "add", "192.0.2.254/24", "dev", "bridge0")
        run("ip", "link", "set", "bridge0", "up")
        for name, address in self.addresses.items():
            run("ip", "netns", "add", name)
            run("ip", "link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", name)
            run("ip", "link", "set", name, "master", "bridge0", "up")
            run("ip", "-n", name, "address", "add", f"{address}/24", "dev", "eth0")
            run("ip", "-n", name, "link", "set", "eth0", "up")
            run("ip", "-n", name, "link", "set", "lo", "up")
        return self

    def __exit__(self, failure: type[BaseException] | None, *_: object) -> None:
        for name, process in self.processes.items():
            process.kill()
            process.wait()
            if failure:
                print(f"The log of {name} ends with:\n{self.log(name)[-1500:]}")
        for name in self.addresses:
            run("ip", "link", "delete", name)
            run("ip", "netns", "delete", name)
        run("ip", "link", "delete", "bridge0")
        run("umount", "/etc/hosts")

    def command(self, name: str, command: Iterable[object]) -> list[Any]:
        return [shutil.which("nsenter"), f"--net=/run/netns/{name}", *map(str, command)]

    def run(self, name: str, command: Iterable[object], environment: Mapping[str, str] | None = None) -> str:
        return run(*self.command(name, command), env=environment or {})

    def start(
        self, name: str, command: Iterable[object], environment: Mapping[str, str] | None = None
    ) -> None:
        with open(self.directory / f"{name}.log", "w") as log:
            self.processes[name] = subprocess.Popen(
                self.command(name, command),
                env=environment or {},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def stop(self, name: str) -> None:
        """Sends SIGTERM to the program that `in_root` has started, and expects a clean exit."""
        process = self.processes[name]
        require(process.poll() is None, f"{name} has already exited")
        os.kill(int(run("ps", "-o", "pid=", "--ppid", process.pid)), signal.SIGTERM)
        require(process.wait(TIMEOUT_SECONDS) == 0, f"{name} did not exit with 0 after SIGTERM")

    def log(self, name: str) -> str:
        return (self.directory / f"{name}.log").read_text()


def in_root(root: Path, user: str = "0:0", directory: str = "/") -> list[str | None]:
    """Returns the prefix that runs a command as process 1, with `root` as its root directory."""
    uid, gid = user.split(":")
    options = [f"--root={root}", f"--wd={directory}", f"--setuid={uid}", f"--setgid={gid}"]
    return [shutil.which("unshare"), "--pid", "--fork", "--kill-child", *options]


def emulator(processor: str) -> list[str | None]:
    """Returns the prefix that runs a program for this processor."""
    return [] if processor == platform.machine() else [shutil.which(f"qemu-{processor}")]
