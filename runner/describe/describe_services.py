"""Finds the services, such as PostgreSQL, that a project's tests need, for the description's "services".

A service is either named explicitly, by the request or testmesh.ini, or detected among the containers of the CI jobs
and compose files. No container is run. The node starts a local server with the container's accounts, host names and
ports, so that the project's settings work unchanged.
"""
import os
import re
from typing import Any, Dict, List, NamedTuple, Optional, Set, Tuple
from urllib.parse import quote

from describe_request import Request
from describe_project import Project, strings, table
from describe_servers import SERVERS, Server
from describe_variables import EXAMPLES_MAX, list_examples, read_dotenv, server_variables
from describe_workflow import Job, as_list, find_test_jobs, load_yaml, text_of

COMPOSE_FOLDERS = ("", "tests", "test", "docker", ".devcontainer")
COMPOSE = re.compile(r"(?i)(?!.*(prod|stag|deploy))((docker-)?compose([._-].*)?|local)\.ya?ml")
COMPOSE_MAX = 8
REFERENCE = re.compile(r"\$\$|\$(\w+)|\$\{(\w+)(?::?-([^{}]*)|[^{}]*)\}")
NAME = re.compile(r"(?!pg_|(public|none)$)[\w][\w.@-]{0,62}", re.A)  # a valid user or database name
HOST = re.compile(r"\w[\w.-]{0,62}", re.A)
DOCKER = re.compile(r"(?i)(testcontainers|pytest[-_]docker[\w-]*)\b")
# Databases and brokers that no node starts, as an image or a variable names them.
OTHER_SERVER = re.compile(r"(?i)mysql|mariadb|mongo|mssql|sqlserver|oracle|(elastic|open)search|cassandra|clickhouse"
                          r"|cockroach|neo4j|couch(db|base)|influxdb|dynamodb|memcache|rabbitmq|amqps?://|kafka")
NO_DATABASE = re.compile(r"redis|memcache|rabbitmq|kafka")  # caches and brokers
OF_DATABASE = re.compile(r"DB|DATABASE|SQL|POSTGRES|^PG")
ACCOUNTS_MAX = 4  # each database takes 8 MB of the session's disk
NAMES_MAX = 16


class Container(NamedTuple):
    """A container that a CI job or a compose file declares."""
    file: str
    hosts: List[str]
    image: str
    settings: Dict[str, str]  # its variables, and the flags of its command
    ports: List[str]
    is_built: bool = False  # the project builds its image


class Account(NamedTuple):
    user: str
    password: str
    database: str


class Services(NamedTuple):
    wanted: List[Dict[str, Any]]  # one entry for each service that the node should start
    env: Dict[str, str]  # connection variables for the tests, only of explicitly named services
    stopped: List[Server]  # the servers that `services = none` has turned off


def find_services(project: Project, key: Optional[str], request: Request, packages: List[str]) -> Services:
    """Returns the project's services. `key` is the value of `services` in testmesh.ini, or None; any value turns off
    the detection of further services. `packages` are the required names, as the project spells them."""
    ini_names = read_names(key or "")
    is_class = request.given
    explicit = list(dict.fromkeys(request.services + ([] if is_class else ini_names)))[:NAMES_MAX]
    containers = [] if is_class or (key is not None and not explicit) else find_containers(project)
    is_none = key is not None and not ini_names
    found = Services([], {}, [server for server in SERVERS if is_none and server.name not in explicit])
    for server in SERVERS:
        matching = [container for container in containers if server_of(container.image) is server]
        if server.name in explicit or (matching and key is None):
            add_service(project, found, server, matching, server.name in explicit)
    others = sorted({image_name(one.image) for one in containers
                     if one.image and not (one.is_built or server_of(one.image))})
    if others and key is None and (found.wanted or not COMPOSE.fullmatch(os.path.basename(containers[0].file))):
        project.note("these containers are not supported as services, so they are not started: %s" % ", ".join(others))
    known = [server.name for server in SERVERS]
    found.wanted.extend({"name": name, "is_explicit": True} for name in explicit if name not in known)
    needs_docker = next(filter(None, map(DOCKER.match, packages)), None)
    if needs_docker:
        project.note("the project requires %s, but tests that need Docker are not supported" % needs_docker.group(1))
    return found


def read_names(text: str) -> List[str]:
    """Splits the value of `services` into names, and resolves aliases such as "postgres"."""
    names = {name: server.name for server in SERVERS for name in server.aliases}
    words = re.findall(r"[^\s,\"'`«»‘’‚“”„\[\]]+", text.lower())
    return [names.get(word, word[:60]) for word in words if word != "none"]


def add_service(project: Project, found: Services, server: Server, containers: List[Container],
                is_explicit: bool) -> None:
    """Adds `server` to `found`, with the accounts, host names and ports of all `containers` that it replaces."""
    accounts = [account_of(project, server, one.settings, one.file) for one in containers] or \
        [account_of(project, server, {}, "")]
    pairs = list(dict.fromkeys((account.user, account.database) for account in accounts if account.user))
    if len(pairs) > ACCOUNTS_MAX:
        project.note("%s: only the first %d of %d databases are created" % (server.name, ACCOUNTS_MAX, len(pairs)))
    taken = {each.port for each in SERVERS} | {port for other in found.wanted for port in other["ports"]}
    numbers = {int(number) for one in containers for text in one.ports
               for number in re.findall(r"(?<![\d.])\d{4,5}(?![\d.])", text, re.A)}
    ports = project.first(sorted(port for port in numbers - taken if 1024 <= port < 65536), NAMES_MAX, "ports")
    hosts = project.first(list(dict.fromkeys(host for one in containers for host in one.hosts if HOST.fullmatch(host))),
                          NAMES_MAX, "host names")
    details = ["user %s with database %s" % pair for pair in pairs[:ACCOUNTS_MAX]] + \
        ["host %s" % host for host in hosts] + ["port %d" % port for port in [server.port] + ports]
    found.wanted.append({
        "name": server.name, "is_explicit": is_explicit, "hosts": hosts, "ports": ports,
        "accounts": [name for pair in pairs[:ACCOUNTS_MAX] for name in pair], "password": accounts[0].password,
        "source": "%.80s in %s" % (containers[0].image, containers[0].file) if containers else "",
        "details": ", ".join(details)})
    if is_explicit:
        user, password, database = (quote(part, safe="", errors="replace") for part in accounts[0])
        url = "%slocalhost:%d/%s" % ("%s:%s@" % (user, password) if password else "", server.port, database)
        found.env.update((name, value.format(url=url, port=server.port, **accounts[0]._asdict()))
                         for name, value in server.variables.items())


def account_of(project: Project, server: Server, settings: Dict[str, str], file: str) -> Account:
    def read_part(part: str, default: str) -> str:
        value = next(filter(None, map(settings.get, server.account.get(part, ()))), default)
        if value == default or (len(value) <= 256 if part == "password" else NAME.fullmatch(value)):
            return value
        project.note("%s: the %s of %s is not valid, so the default is used" % (file, part, server.name))
        return default

    user = read_part("user", server.default)
    return Account(user, read_part("password", server.default), read_part("database", user))


def image_name(image: str) -> str:
    return re.split("[:@]", re.sub(r"\$\{\{.*?\}\}", "", image).rpartition("/")[2])[0].strip().lower()


def server_of(image: str) -> Optional[Server]:
    return next((server for server in SERVERS if re.fullmatch(server.images, image_name(image))), None)


def list_startable(key: Optional[str], request: Request) -> Set[str]:
    """Returns the servers that start if a job has them. `key` is as for find_services()."""
    names = [server.name for server in SERVERS] if key is None else read_names(key) + request.services
    return set(names) - set(request.absent_services)


def rank_services(job: Job, startable: Set[str]) -> int:
    """Returns the number of the job's servers if they all start, -1 if one is not supported, and otherwise 0."""
    servers = [server_of(service.image) for service in job.services]
    names = {server.name for server in servers if server}
    return -1 if None in servers else len(names) if names <= startable else 0


def list_unstarted(job: Job, values: Dict[str, str], services: Services, request: Request) -> List[str]:
    """Returns the servers that the job has, or that its variables `values` name, and that will not run."""
    started = {each["name"] for each in services.wanted} - set(request.absent_services)
    images = [service.image for service in job.services]
    values = {name: value for name, value in values.items() if name != "GITHUB_WORKFLOW"}  # a title, in any words
    if any("sqlite" in value for value in values.values()):  # Templates keep DB_HOST and the like beside it.
        values = {name: value for name, value in values.items() if "://" in value or not OF_DATABASE.search(name)}
    texts = images + ["%s=%s" % row for row in values.items()]
    others = {found[0].lower().rstrip(":/") for found in map(OTHER_SERVER.search, texts) if found}
    words = set(re.findall(r"[\w-]+", " ".join(values.values())))
    others.update(image_name(service.image) for service in job.services if not server_of(service.image) and
                  not words.isdisjoint([service.host, *re.findall(r"\d+", " ".join(service.ports))]))
    supported = {server.name for server in SERVERS
                 if server in map(server_of, images) or server_variables(values, [server])}
    return sorted(others or supported - started)


def list_absent_databases(job: Job, request: Request) -> List[str]:
    """Returns the databases among the job's containers that no node has."""
    names = set()
    for service in job.services:
        server, other = server_of(service.image), OTHER_SERVER.search(service.image)
        if server.name in request.absent_services if server else other:
            names.add(server.name if server else image_name(service.image))
    return sorted(name for name in names if not NO_DATABASE.search(name))


def find_containers(project: Project) -> List[Container]:
    """Returns the service containers of the CI jobs that run tests, or else the containers of the compose files."""
    found = [Container(job.file, [service.host], service.image, service.env, service.ports)
             for job in find_test_jobs(project) for service in job.services]
    return found or read_compose(project)


def compose_files(project: Project) -> List[str]:
    """Returns the compose files. In each folder shorter names come first, so a main file precedes its overrides."""
    paths: List[str] = []
    for folder in (up + name for up in project.lineage for name in COMPOSE_FOLDERS):
        try:
            names = os.listdir(os.path.join(project.root, folder))
        except OSError:
            continue
        paths += [os.path.join(folder, name) for name in sorted(names, key=lambda name: (len(name), name))
                  if COMPOSE.fullmatch(name)]
    return project.first(paths, COMPOSE_MAX, "Compose files")


def read_compose(project: Project) -> List[Container]:
    """Returns the containers of the compose files, and merges those with the same name and folder."""
    found: Dict[Tuple[str, str], Container] = {}
    for file in compose_files(project):
        folder = os.path.dirname(file)
        values = {**read_variables(project, ".env"), **read_variables(project, os.path.join(folder, ".env"))}
        for name, service in table(load_yaml(project, file), "services").items():
            new = read_container(project, file, name, table(service), values)
            old = found.get((folder, name))
            found[folder, name] = new if old is None else Container(
                old.file, old.hosts + new.hosts, new.image or old.image, {**old.settings, **new.settings},
                old.ports + new.ports, old.is_built or new.is_built)
    return list(found.values())


def read_container(project: Project, file: str, name: str, service: Dict[str, Any],
                   values: Dict[str, str]) -> Container:
    """Reads one service of a compose file. `values` are the variables for references such as ${NAME}."""
    def expand(text: str) -> str:
        return REFERENCE.sub(lambda at: "$" if at[0] == "$$" else values.get(at[1] or at[2]) or at[3] or "", text)

    settings: Dict[str, str] = {}
    for entry in project.first(as_list(service.get("env_file")), COMPOSE_MAX, "env files of a container"):
        settings.update(read_variables(project, os.path.normpath(os.path.join(os.path.dirname(file),
                                                                           text_of(entry, "path")))))
    written = service.get("environment")
    rows = written.items() if isinstance(written, dict) else (row.partition("=")[::2] for row in strings(written))
    settings.update((key, expand(value) or values.get(key, "")) for key, value in rows if isinstance(value, str))
    command = expand(" ".join(strings(service.get("command"))))
    for flag, value in re.findall(r"""(--[\w-]+)[ =]+["']?([^\s"'-][^\s"']*)""", command):
        settings[flag] = settings.get(value.strip("${}"), "") if value.startswith("$") else value
    if any("/docker-entrypoint-initdb.d" in text_of(volume, "target") for volume in as_list(service.get("volumes"))):
        project.note("%s: the scripts in docker-entrypoint-initdb.d of %s are not run" % (file, name))
    return Container(file, [name, text_of(service, "container_name"), text_of(service, "hostname")],
                     expand(text_of(service, "image")), settings,
                     [expand(text_of(port, "published")) for port in as_list(service.get("ports"))], "build" in service)


def read_variables(project: Project, path: str) -> Dict[str, str]:
    """Returns the variables of a file such as .env or, if it is missing, of its examples such as .env.example."""
    paths = list_examples(project, path)[:EXAMPLES_MAX] or [path]
    return {name: value for each in reversed(paths) for name, value in read_dotenv(project, each).items()}
