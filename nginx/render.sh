#!/usr/bin/env bash
# Prints the configuration of the reverse proxy (front.conf.in). Each NODE is HOST:PORT, and UPLOAD_MAX
# is the nodes' --upload-max.
#
#     render.sh --site NAME CERTIFICATE KEY UPLOAD_MAX NODE…
#         https://NAME as a site of the system's nginx: a file for /etc/nginx/conf.d (docs/operators/server.md).
#     render.sh FOLDER [ADDRESS:]PORT UPLOAD_MAX NODE…
#         A whole nginx.conf without TLS, for boot.sh and the container. That nginx keeps all its files
#         in FOLDER, which is created, and listens on loopback if no ADDRESS is given.
set -euo pipefail

die() {
    printf 'render.sh: %s\n' "$*" >&2
    exit 1
}

# quote_path PATH: as one word of nginx's configuration. A $ would begin a variable even there.
quote_path() {
    [[ $1 == /* && $1 != *\$* ]] || die "$1: must be absolute, and without a \$"
    printf '"%s"' "$(sed 's/["\\]/\\&/g' <<<"$1")"
}

# print_proxy LISTEN ACCESS_LOG UPLOAD_MAX NODE…: the part for the http block.
print_proxy() {
    local listen=$1 access_log=$2 upload_max=$3 text
    shift 3
    # nginx knows K, M and G.
    if [[ $upload_max =~ ^([0-9]+)[Tt]$ ]]; then
        upload_max=$((BASH_REMATCH[1] * 1024))G
    elif [[ ! $upload_max =~ ^[0-9]+[KkMmGg]?$ ]]; then
        die "$upload_max is not a size: write for example 64K, 512M, 2G"
    fi
    text=$(<"$(dirname "${BASH_SOURCE[0]}")/front.conf.in")
    text=${text//@LISTEN@/"$listen"}
    text=${text//@ACCESS_LOG@/"$access_log"}
    text=${text//@UPLOAD_MAX@/"$upload_max"}
    text=${text//@NODES@/"$#"}
    text=${text//@UNCOUNTED@/"$(printf '    server %s max_fails=0;\n' "$@")"}
    text=${text//@BACKUPS@/"$(printf '    server %s backup max_fails=0;\n' "$@")"}
    printf '%s\n' "${text//@SERVERS@/"$(printf '    server %s max_fails=2 fail_timeout=5s;\n' "$@")"}"
}

# nginx does not start with an IPv6 address on a machine without IPv6.
print_listen() {
    printf '    listen %s;\n' "$1"
    [[ ! -e /proc/net/if_inet6 ]] || printf '    listen [::]:%s;\n' "$1"
}

print_site() {
    local name=$1 certificate=$2 key=$3 file
    shift 3
    [[ $name =~ ^[A-Za-z0-9.-]+$ ]] || die "$name is not a host name: write for example grader.example.edu"
    for file in "$certificate" "$key"; do
        quote_path "$file" >/dev/null
        [[ -f $file ]] || die "$file: no such file"
    done
    print_proxy "$(print_listen '443 ssl')
    server_name $name;
    ssl_certificate $(quote_path "$certificate");
    ssl_certificate_key $(quote_path "$key");
    ssl_protocols TLSv1.2 TLSv1.3;" /var/log/nginx/testmesh.log "$@"
    cat <<END

server {
$(print_listen 80)
    server_name $name;
    return 308 https://$name\$request_uri;
}
END
}

print_whole() {
    local folder=$1 listen=$2 proxy
    shift 2
    [[ $listen == *:* ]] || listen=127.0.0.1:$listen
    quote_path "$folder" >/dev/null
    proxy=$(print_proxy "    listen $listen default_server;" "$(quote_path "$folder/access.log")" "$@")
    mkdir -p "$folder/tmp"

    # As root, nginx's workers take another user, if that one can reach the folder at all.
    local user=
    if [[ $EUID -eq 0 ]]; then
        user='user root;'
        if id www-data >/dev/null 2>&1; then
            chown www-data "$folder/tmp"
            if setpriv --reuid=www-data --regid=www-data --clear-groups test -w "$folder/tmp"; then
                user='user www-data;'
            fi
        fi
    fi
    cat <<END
$user
worker_processes 1;
pid $(quote_path "$folder/nginx.pid");
error_log $(quote_path "$folder/error.log") notice;
worker_rlimit_nofile 8192;

events {
    worker_connections 4096;
}

http {
access_log off;
client_body_temp_path $(quote_path "$folder/tmp/body");
proxy_temp_path       $(quote_path "$folder/tmp/proxy");
fastcgi_temp_path     $(quote_path "$folder/tmp/fastcgi");
uwsgi_temp_path       $(quote_path "$folder/tmp/uwsgi");
scgi_temp_path        $(quote_path "$folder/tmp/scgi");

$proxy
}
END
}

if [[ ${1-} == --site && $# -ge 6 ]]; then
    print_site "${@:2}"
elif [[ ${1-} != --site && $# -ge 4 ]]; then
    print_whole "$@"
else
    printf 'usage: render.sh %s UPLOAD_MAX NODE…\n' '--site NAME CERTIFICATE KEY' 'FOLDER [ADDRESS:]PORT' >&2
    exit 4
fi
