"""The table of the services (database servers) that a node can start beside the tests. Each service has one row here
and a script, runner/services/NAME.sh.

describe.py and the harness import this table, and the build turns it into C (cmake/service_rows.py). Nodes and stored
evaluations name a service by the number of its row: add new rows at the end."""
from typing import Dict, NamedTuple, Tuple


class Server(NamedTuple):
    name: str
    aliases: Tuple[str, ...]
    port: int
    programs: Tuple[str, ...]  # glob patterns for the executable; the first match counts, in its newest version
    packages: str  # the Debian packages that provide it, for messages
    images: str  # a regular expression for the name of a container image, without its owner and tag
    # The variables or command flags by which a container sets its "user", "password" and "database".
    account: Dict[str, Tuple[str, ...]]
    default: str  # the user, password and database where none is named
    # Environment variables for the tests. The values may use {user}, {password}, {database}, {port}, and {url} for
    # everything after "://".
    variables: Dict[str, str]
    signs: str  # a regular expression that recognises a project's variables (NAME=VALUE) for this server


SERVERS = (
    Server(name="postgresql", aliases=("postgres",), port=5432,
           programs=("/usr/lib/postgresql/*/bin/postgres",), packages="postgresql",
           images=r"postgres(ql)?|postgis|pgvector|timescaledb(-ha)?|pgautoupgrade",
           account={"user": ("POSTGRES_USER", "POSTGRESQL_USERNAME"),
                    "password": ("POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD"),
                    "database": ("POSTGRES_DB", "POSTGRESQL_DATABASE")},
           default="postgres",
           variables={"DATABASE_URL": "postgresql://{url}", "PGHOST": "localhost", "PGPORT": "{port}",
                      "PGUSER": "{user}", "PGPASSWORD": "{password}", "PGDATABASE": "{database}"},
           signs=r"^\w+=(postgres(ql)?|postgis|pg?sql)(\+\w+)?://|^\w*POSTGRES|^PG_?(HOST|PORT|USER|PASS|DATABASE)|"
                 r"^\w*(DB|DATABASE|SQL)_(HOST|PORT|USER|PASS|ENGINE=.*post)"),
    Server(name="redis", aliases=("valkey",), port=6379,
           programs=("/usr/bin/redis-server", "/usr/bin/valkey-server"), packages="redis-server or valkey-server",
           images=r"redis(-stack(-server)?)?|valkey",
           account={"password": ("--requirepass",)},
           default="",
           variables={"REDIS_URL": "redis://{url}0"},
           signs=r"^\w+=(rediss?|valkey)://|^\w*(REDIS|VALKEY)(_|=)"),
)
