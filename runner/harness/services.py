"""Servers that run beside the tests, in their sandbox: as the same user, under the same limits, until the job ends.

A service's script (runner/services/NAME.sh) runs with `sh` in the server's data folder, in one of these ways:

    init                          once on a node, in an empty folder. What it leaves there is copied for each job
    start [USER DATABASE]...      starts the server in the background, waits for it, and creates these accounts
    stop                          only for DURABLE: ends the server so that its folder can be copied

Its variables are PROGRAM (the path of the server), PORT, PASSWORD (may be empty) and LOG (the file with its output).
`job["services"]` is the JSON that node/prepare/stage_services.c writes. Everything but explain() and
stop_durable() runs before any code of the project does, and an exception from it is a fault of the mesh.
"""
from __future__ import annotations

import os
import re
import socket
from typing import Any, Iterable

import describe_servers as servers

DATA = "/work/.services"  # the servers' data folders; the sandbox also shows it as /var/run (runner/jail/jail.c)
TEMPLATES = os.path.join(os.path.dirname(__file__), "services")
KEPT = ".testmesh/data"  # in a project with `migrate`: the data folders that replace the templates (migration.py)
DURABLE = ("postgresql",)
OTHER_PORTS = {1433: "SQL Server", 3306: "MySQL", 5672: "RabbitMQ", 9092: "Kafka", 9200: "Elasticsearch",
               11211: "Memcached", 27017: "MongoDB"}
UNREACHABLE = re.compile(r"(?i)connection refused|connect call failed|can't connect to|no such file or directory")
NO_TABLE = re.compile(r'relation "[^"]*" does not exist')
NO_DOCKER = re.compile(r"DockerException|/docker\.sock|directory: 'docker(-compose)?'|\bdocker(-compose)?: not found")


def read_services(job: dict[str, Any]) -> list[dict[str, Any]]:
    import json

    return list(json.loads(job["services"]))


def list_hosts(job: dict[str, Any]) -> bytes:
    """The sandbox's /etc/hosts with the names of the services; nothing if they have none."""
    lines = ["127.0.0.1 %s\n" % host for service in read_services(job) for host in service["hosts"]]
    with open("/etc/hosts", "rb") as file:
        return file.read() + "".join(lines).encode() if lines else b""


class Script:
    """Starts a service's script with `args`, in a copy of `template` unless that is "". wait() raises if it fails."""

    def __init__(self, service: dict[str, Any], template: str, *args: str) -> None:
        import subprocess

        self.name, self.action = service["name"], "stop" if args == ("stop",) else "start"
        self.port = next(server.port for server in servers.SERVERS if server.name == self.name)
        self.folder = os.path.join(DATA, self.name)
        self.log = self.folder + ".log"
        os.makedirs(self.folder, 0o700, exist_ok=True)
        env = {"PATH": "/usr/bin:/bin", "PROGRAM": service["program"], "PORT": str(self.port), "LOG": self.log,
               "PASSWORD": service["password"], "TEMPLATE": template}
        preamble = 'cp -r "$TEMPLATE/." . || exit\n' if template else ""
        with open(self.log, "ab") as log:
            # In a group of its own, the server is out of reach of a signal that a test sends to its own group.
            self.process = subprocess.Popen(["/bin/sh", "-c", preamble + service["script"], self.name, *args], env=env,
                                            cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            preexec_fn=os.setpgrp)

    def wait(self) -> None:
        status = self.process.wait()
        if status != 0:
            with open(self.log, encoding="utf-8", errors="replace") as log:
                lines = [line.strip() for line in log if line.strip()]
            errors = [line for line in lines if re.search(r"(?i)fatal|error|fail|cannot|can't", line)]
            reason = (errors[:1] or lines[-1:] or ["its script ended with status %d" % status])[0]
            raise OSError("the service %s did not %s: %s" % (self.name, self.action, reason[:300]))


def make_template(job: dict[str, Any]) -> dict[str, str]:
    """Stores the initial data of the job's one service in its output folder, for every user to read."""
    import subprocess

    script = Script(read_services(job)[0], "", "init")
    try:
        script.wait()
    except OSError as error:
        return {"error": str(error)}
    os.fchdir(job["output_fd"])
    copied = subprocess.run(["/bin/cp", "-r", "--no-preserve=mode", script.folder, "data"], stderr=subprocess.PIPE)
    return {"error": copied.stderr.decode("utf-8", "replace")} if copied.returncode else {}


def stop_durable(job: dict[str, Any]) -> list[str]:
    """Stops the servers whose data can be kept, and returns their names."""
    durable = [service for service in read_services(job) if service["name"] in DURABLE] if job["services"] else []
    for service in durable:
        Script(service, "", "stop").wait()
    return [service["name"] for service in durable]


def find_template(service: dict[str, Any], job: dict[str, Any], root: str) -> str:
    kept = os.path.join(root, KEPT, service["name"])
    return kept if not job["given"] and os.path.isdir(kept) else os.path.join(TEMPLATES, service["template"], "data")


def start(job: dict[str, Any], root: str) -> None:
    """Starts the job's servers, and returns when all are ready. None of them is a child of this process."""
    services = read_services(job)
    scripts = [Script(service, find_template(service, job, root), "start", *service["accounts"])
               for service in services]
    for script in scripts:
        script.wait()
    ports = {port: script.port for service, script in zip(services, scripts) for port in service["ports"]}
    if ports:
        start_relay({listen(port): target for port, target in ports.items()})


def listen(port: int) -> socket.socket:
    """Also on IPv6, which a client of "localhost" tries first. Its failure would count as a sign (signs.py)."""
    if socket.has_dualstack_ipv6():
        return socket.create_server(("", port), family=socket.AF_INET6, dualstack_ipv6=True)
    return socket.create_server(("", port))


def start_relay(listeners: dict[socket.socket, int]) -> None:
    """Starts a background process that forwards each listener to a server's port, like a container's published
    ports."""
    child = os.fork()
    if child == 0:
        status = 1
        try:
            if os.fork() == 0:
                os.setpgrp()
                kept = sorted(listener.fileno() for listener in listeners)
                for first, last in zip([2] + kept, kept + [1 << 16]):
                    os.closerange(first + 1, last)
                relay(listeners)
            status = 0
        finally:
            os._exit(status)
    for listener in listeners:
        listener.close()
    if os.waitpid(child, 0)[1] != 0:
        raise OSError("the relay for the other ports of the services did not start")


def relay(listeners: dict[socket.socket, int]) -> None:
    import asyncio
    import contextlib
    import functools

    async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while data := await reader.read(65536):
                writer.write(data)
                await writer.drain()

    async def connect(port: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError):
            writer.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            from_server, to_server = await asyncio.open_connection("127.0.0.1", port)
            await asyncio.gather(copy(reader, to_server), copy(from_server, writer))

    async def serve() -> None:
        started = [await asyncio.start_server(functools.partial(connect, port), sock=listener)
                   for listener, port in listeners.items()]
        await asyncio.gather(*(server.serve_forever() for server in started))

    asyncio.run(serve())


def explain(errors: Iterable[BaseException], is_url: bool = False) -> str:
    """Returns a hint for a failure's message if its exceptions miss a server, a table or Docker; else "". With `is_url`
    the user cannot edit the project, so the hint names only an option."""
    try:
        text = "\n".join("%s: %.2000s" % (type(error).__name__, error) for error in errors)
        ports = {int(port) for port in re.findall(r"(?:port |[:,] ?|PGSQL\.)(\d{4,5})\b", text)}
    except Exception:  # the str() of a project's exception may raise
        return ""
    if NO_DOCKER.search(text):
        return "; tests that need Docker are not supported"
    if NO_TABLE.search(text) and os.path.isdir(DATA):
        return "; the database is empty at the start, unless a fixture or `migrate` in testmesh.ini fills it"
    if not UNREACHABLE.search(text):
        return ""
    for server in servers.SERVERS:
        if server.port in ports and not os.path.isdir(os.path.join(DATA, server.name)):
            in_file = "" if is_url else 'set "services = %s" in testmesh.ini, or ' % server.name
            return "; no server runs on port %d: %suse --service %s" % (server.port, in_file, server.name)
    return next(("; port %d is that of %s, which is not supported as a service" % (port, name)
                 for port, name in OTHER_PORTS.items() if port in ports), "")
