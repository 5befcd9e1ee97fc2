# PostgreSQL. runner/harness/services.py describes how a script is called.
set -eu
bin=${PROGRAM%/*}

if [ "$1" = init ]; then
    # Text is sorted in English, as in the usual container image, if this version can do so without that locale.
    english=
    "$bin/initdb" --help | grep -q icu-locale && english='--locale-provider=icu --icu-locale=en-US'
    "$bin/initdb" --pgdata=. --username=postgres --auth=trust --encoding=UTF8 --locale=C.UTF-8 $english \
        --wal-segsize=1 --no-sync
    # Data is kept only after a clean stop, and the server shares the session's limits.
    cat >postgresql.conf <<END
listen_addresses = '*'
port = $PORT
unix_socket_directories = '/var/run/postgresql, /tmp'
timezone = 'UTC'
default_text_search_config = 'pg_catalog.english'
shared_buffers = 16MB
fsync = off
full_page_writes = off
wal_level = minimal
max_wal_senders = 0
min_wal_size = 2MB
max_wal_size = 16MB
max_logical_replication_workers = 0
max_parallel_workers_per_gather = 0
autovacuum = off
jit = off
END
    echo "CREATE ROLE \"$(id -un)\" SUPERUSER LOGIN" | "$PROGRAM" --single -D . -c exit_on_error=on postgres
    # Each session copies the folder, and needs only the segment of the last checkpoint.
    "$bin/pg_resetwal" .
    exit
fi

[ "$1" != stop ] || exec "$bin/pg_ctl" stop --pgdata=. --mode=fast --wait

"$PROGRAM" -D . &
until grep -qs '^ready' postmaster.pid; do
    kill -0 $! 2>/dev/null
    sleep 0.01
done
shift
while [ $# -gt 0 ]; do
    [ "$1 $2" = 'postgres postgres' ] ||
        "$bin/psql" -Xq -h 127.0.0.1 -p "$PORT" -U postgres -v ON_ERROR_STOP=1 -v user="$1" -v database="$2" <<'END'
SELECT format('CREATE ROLE %I SUPERUSER CREATEDB CREATEROLE LOGIN', :'user')
WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'user') \gexec
SELECT format('CREATE DATABASE %I OWNER %I', :'database', :'user')
WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = :'database') \gexec
END
    shift 2
done
