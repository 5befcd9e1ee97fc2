#!/usr/bin/env bash
# Everything that a newcomer needs: `./boot.sh` sets up, builds, starts four nodes and a front before
# them, runs the examples and shows their marks; `./boot.sh test` runs the tests. `./boot.sh help`
# lists the rest.
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
caller_dir=$PWD
cd "$root"

state=${TESTMESH_STATE:-$root/.testmesh} # what boot.sh keeps: tools, the nodes' data, logs
[[ $state == /* ]] || state=$caller_dir/$state
count_file=$state/node-count # written by `./boot.sh add`
node_count=${TESTMESH_NODES:-$(cat "$count_file" 2>/dev/null || echo 4)}
first_port=${TESTMESH_PORT:-5001}
address=${TESTMESH_ADDRESS:-127.0.0.1} # of the nodes
front_port=${HTTP_PORT:-8080}
url=http://127.0.0.1:$front_port
upload_max=${TESTMESH_UPLOAD_MAX:-512M} # of the nodes and of the front
program=${TESTMESH_PROGRAM:-$root/build/release/testmesh}
key_file=$state/cluster.key
own_tokens=$state/tokens # made by `./boot.sh assignment`; the nodes want tokens while it exists
front=$state/front
uid_base=${TESTMESH_UID_BASE:-700000}
nodes_home=$state              # has the data folders of the nodes
demo_tokens=$state/demo.tokens # exists while the nodes are a demonstration without a sandbox
demo_header=$state/demo.header # the same token, for curl -H @FILE
demo_options=()
launched=() # the processes of a start that is not complete yet
# Not in $state: that may be below /tmp or /work, which sandboxes cannot see.
pythons=${XDG_DATA_HOME:-${HOME:-$state}/.local/share}/testmesh-pythons
columns=100   # the width of the output
no_sandbox='' # the cause and the remedy
jobs=${TESTMESH_JOBS:-$(nproc 2>/dev/null || echo 2)}
# The Python of this script. Under a version manager, .python-version would make python3 that of the tests, or none.
python=/usr/bin/python3
[[ -f /etc/debian_version ]] ||
    python=$(cd / && python3 -c 'import sys; print(sys.executable)' 2>/dev/null) || python=python3

say() { printf '%s\n' "$*"; }
step() { printf '==> %s\n' "$*"; }
die() {
    printf 'boot.sh: %s\n' "$*" >&2
    exit 1
}

short_path() { say "${1#"$caller_dir/"}"; }

# Ends long lines with an ellipsis. The codes of colours take no room.
shorten_lines() {
    awk -v columns="$columns" '{
        plain = $0
        gsub(/\033\[[0-9;]*m/, "", plain)
        excess = length(plain) - columns
        print (excess > 0 ? substr($0, 1, length($0) - excess - 3) "..." : $0)
    }'
}

# ---- set-up -------------------------------------------------------------------------------------

# missing_packages LIST…: a package also counts as installed if its successor provides its name.
missing_packages() {
    grep -hvxF -f <(dpkg-query -W -f='${db:Status-Status} ${Package},${Provides}\n' 2>/dev/null |
        sed -n 's/^installed //p' | tr ',' '\n' | awk '{ print $1 }') "$@" | grep -v '^#\|^$' || true
}

as_root() {
    if [[ $EUID -eq 0 ]]; then
        "$@"
    else
        sudo "$@"
    fi
}

can_be_root() {
    [[ $EUID -eq 0 ]] && return 0
    command -v sudo >/dev/null || return 1
    sudo -n true 2>/dev/null || [[ -t 0 ]]
}

# Without apt: the programs and libraries of deps/debian.txt that are missing, by their own names.
missing_tools() {
    local name tools='bwrap cc ninja pkg-config python3'
    [[ $verb == build ]] || tools+=' curl ip nginx'
    for name in $tools; do
        PATH=$PATH:/usr/sbin command -v "$name" >/dev/null || say "the program $name"
    done
    for name in jansson libarchive libcurl libevent libgit2 libseccomp libsodium libutf8proc libzip libzstd zlib; do
        pkg-config --exists "$name" 2>/dev/null || say "the library $name, with its headers"
    done
    pkg-config --exists msgpack-c 2>/dev/null || pkg-config --exists msgpack 2>/dev/null ||
        say "the library msgpack-c, with its headers"
    for name in packaging pip poetry.core venv yaml; do
        (cd / && python3 -c "import $name") 2>/dev/null || say "the Python module $name"
    done
}

check_tools() {
    local missing
    [[ $(uname -s) == Linux ]] ||
        die "the program needs Linux. Here, \`pip install .\` installs the pytest plugin; see docs/use/install.md for Docker"
    missing=$(missing_tools | sed 's/^/    /')
    [[ -z $missing ]] || die "this system has no apt. Install the following, then run this again:"$'\n'"$missing"
}

has_apt() { command -v dpkg-query >/dev/null && command -v apt-get >/dev/null; }

# install_packages LIST…: what is missing of the packages in these files.
install_packages() {
    local -a missing
    if ! has_apt; then
        check_tools
        [[ $* == deps/debian.txt ]] || say "Without apt, install the equivalents of the packages in these files: $*"
        return 0
    fi
    mapfile -t missing < <(missing_packages "$@")
    [[ ${#missing[@]} -eq 0 ]] && return 0
    local line="apt-get install -y --no-install-recommends ${missing[*]}"
    if ! can_be_root; then
        say "These packages are missing. Install them as root, then run this again:"
        say "    apt-get update && $line"
        exit 1
    fi
    step "installing ${#missing[@]} packages: ${missing[*]}"
    as_root "$root/deps/install.sh" "$state/apt.log" "${missing[@]}" || {
        tail -n 20 "$state/apt.log" >&2
        die "apt-get failed; the full output is in $state/apt.log"
    }
}

# do_without TEXT: names packages that only some tests need. CI must skip none of those tests.
do_without() {
    [[ -z ${CI:-} ]] || die "CI needs these packages, which could not be installed: $1"
    say "    (not installed, so the tests that need them are skipped: $1)"
}

# install_optional LIST: packages that only some tests need. Ubuntu has no Chromium, for example.
install_optional() {
    local -a missing
    has_apt || return 0
    mapfile -t missing < <(missing_packages "$1")
    [[ ${#missing[@]} -eq 0 ]] && return 0
    if can_be_root; then
        step "installing for some tests: ${missing[*]}"
        as_root "$root/deps/install.sh" "$state/apt-test.log" "${missing[@]/%/?}" ||
            say "    (apt-get failed; see $state/apt-test.log)"
        mapfile -t missing < <(missing_packages "$1")
    fi
    [[ ${#missing[@]} -eq 0 ]] || do_without "${missing[*]}"
}

# install_from_conda LIST: programs for tests that Debian does not have. Each line is a package of
# conda-forge and a program in it, or - for a library. Without them the tests are skipped.
install_from_conda() {
    local folder package name installer
    local -a missing=()
    folder=$state/$(basename "$1" .txt)
    export PATH=$PATH:$folder/bin
    while read -r package name; do
        PATH=${PATH%:*} command -v -- "$name" >/dev/null || missing+=("$package")
    done <"$1"
    [[ ${#missing[@]} -eq 0 || $(cat "$folder/pins" 2>/dev/null) == "${missing[*]}" ]] && return 0
    if ! installer=$(command -v micromamba || command -v mamba || command -v conda); then
        do_without "${missing[*]}; needs micromamba, mamba or conda"
        return 0
    fi
    step "installing from conda-forge: ${missing[*]}"
    rm -rf "$folder"
    if "$installer" create --yes --prefix "$folder" --override-channels --channel conda-forge \
        "${missing[@]}" </dev/null >"$folder.log" 2>&1; then
        printf '%s\n' "${missing[*]}" >"$folder/pins"
    else
        do_without "${missing[*]}; see $folder.log"
    fi
}

# install_from_pypi LIST FOLDER: a folder of its own, so that no system package is touched. The output is in FOLDER.log.
install_from_pypi() {
    rm -rf "$2"
    PIP_REQUIRE_VIRTUALENV=0 PIP_USER=0 "$python" -m pip install --quiet --disable-pip-version-check \
        --target "$2" -r "$1" </dev/null >"$2.log" 2>&1
}

# uv installs environments several times faster than pip, which nodes take without it.
install_uv() {
    local uv=$state/tools/bin/uv
    if ! "$uv" --version >/dev/null 2>&1; then
        step "installing uv"
        install_from_pypi deps/python-tools.txt "$state/tools" || {
            say "    (uv could not be installed, see $state/tools.log; pip is used instead)"
            return 0
        }
    fi
    export TESTMESH_UV=$uv
    # There the program finds it without the variable, as for `testmesh doctor`.
    mkdir -p build/release && ln -sfr "$uv" build/release/uv
}

# CMake refuses presets that ask for a later version.
has_cmake() { cmake --list-presets >/dev/null 2>&1; }

install_cmake() {
    has_cmake && return 0
    PATH=$state/cmake/cmake/data/bin:$PATH
    has_cmake && return 0
    step "installing CMake"
    install_from_pypi deps/python-cmake.txt "$state/cmake" ||
        die "the build needs CMake 4.4, which could not be installed from PyPI; see $state/cmake.log"
    hash -r
}

# A build folder keeps its compiler, so one with an unsupported compiler is configured again.
install_compiler() {
    local cache
    local -a settings
    [[ -n ${CC:-} ]] || ! has_apt || cmake -P cmake/compiler.cmake 2>/dev/null ||
        (install_packages deps/debian-compiler.txt) ||
        die "the build needs GCC 16 or clang 22; if you have one under another name, set CC"
    for cache in build/*/CMakeCache.txt; do
        [[ -f $cache ]] || continue
        mapfile -t settings < <(sed -nE 's/^CMAKE_C_COMPILER(_ARG1)?:/-D&/p' "$cache")
        cmake "${settings[@]}" -P cmake/compiler.cmake 2>/dev/null && continue
        say "    ${cache%/*} is configured again, because its compiler is too old"
        rm -rf "$cache" "${cache%/*}/CMakeFiles"
    done
}

# set_up LIST…: of packages that are needed besides.
set_up() {
    mkdir -p "$state"
    if [[ -n ${TESTMESH_PROGRAM:-} ]]; then
        [[ -f $program && -x $program ]] || die "TESTMESH_PROGRAM $program does not exist or is not executable"
        return 0
    fi
    install_packages deps/debian.txt "$@"
    install_uv
    install_cmake
    install_compiler
}

# Debian's Python lacks tkinter. Nodes work without it, so this never asks for a password.
install_tkinter() {
    local log=$state/apt-tk.log failed=$state/tkinter.failed
    local -a sudo=()
    [[ -f /etc/debian_version ]] && ! /usr/bin/python3 -Ic 'import tkinter' 2>/dev/null || return 0
    [[ $EUID -eq 0 ]] || sudo=(sudo -n)
    if [[ ! -e $failed ]]; then
        step "installing python3-tk"
        "${sudo[@]}" "$root/deps/install.sh" "$log" python3-tk >/dev/null 2>&1 && return 0
        touch "$failed"
    fi
    say "    (tkinter could not be installed; as root, run: apt-get install python3-tk)"
}

install_pythons() {
    [[ ${TESTMESH_PYTHON_VERSIONS:-} != none ]] || return 0
    [[ -n ${TESTMESH_PROGRAM:-} ]] || install_tkinter # as in set_up
    # With TESTMESH_PYTHON, nodes look for no others.
    [[ -n ${TESTMESH_PYTHON:-} ]] || deps/pythons.sh "$pythons" "${TESTMESH_PYTHON_VERSIONS:-}"
}

# Sets test_python to the Python of .python-version, which only the tests and lint need.
install_test_python() {
    local version
    version=$(<.python-version)
    deps/pythons.sh "$pythons" "$version"
    test_python=$(deps/pythons.sh --find "$pythons" "$version") ||
        die "the tests and lint need Python $version. Install it, and put python$version on your PATH"
}

# ---- building -----------------------------------------------------------------------------------

# show_progress LOG: writes its input to LOG, and prints every 50th step of ninja.
show_progress() {
    local line
    while IFS= read -r line || [[ -n $line ]]; do
        printf '%s\n' "$line" >&3
        if [[ $line =~ ^\[([1-9][0-9]*)/([0-9]+)\] ]] && ((BASH_REMATCH[1] % 50 == 0)); then
            say "    building: ${BASH_REMATCH[1]} of ${BASH_REMATCH[2]} steps"
        fi
    done 3>"$1"
}

# build PRESET TARGET…
build() {
    local preset=$1 log=$state/build-$1.log
    local -x NINJA_STATUS='[%f/%t] '
    shift
    step "building $preset"
    if ! { cmake --preset "$preset" && cmake --build --preset "$preset" --parallel "$jobs" \
        --target "$@"; } </dev/null 2>&1 | show_progress "$log"; then
        grep -E 'error:|CMake Error|undefined reference' -A 4 "$log" | cut -c 1-300 | head -n 40 >&2 || true
        printf 'boot.sh: building %s failed; the full output is in %s\n' "$preset" "$log" >&2
        return 1
    fi
    grep '^warning: ' "$log" || true # those of cmake/older_pythons.py; a compiler names a file first
}

# Nodes refuse a key that others can read, and nginx takes a $ in a path for a variable.
check_state() {
    local probe mode advice="choose another folder for the data: TESTMESH_STATE=~/testmesh-state ./boot.sh"
    [[ $state != *\$* ]] || die "nginx cannot use $state, because it has a \$; $advice"
    mkdir -p "$state"
    probe=$(mktemp "$state/probe.XXXXXX")
    chmod 600 "$probe" || true
    mode=$(stat -c %a "$probe")
    rm -f "$probe"
    [[ $mode == 600 ]] || die "chmod has no effect in $state, as on a Windows drive in WSL; $advice"
    [[ ! -e $key_file || $(stat -c %a "$key_file") == ?00 ]] ||
        die "others can read $key_file; run chmod 600 on it, or $advice"
}

# For the commands that start nodes. The Pythons are downloaded while the compiler runs.
build_with_pythons() {
    local installing code=0
    [[ $OSTYPE != linux* ]] || check_state # elsewhere set_up refuses
    set_up
    (
        trap - INT # a background job would ignore Ctrl-C
        install_pythons
    ) </dev/null &
    installing=$!
    [[ -n ${TESTMESH_PROGRAM:-} ]] || build release testmesh || code=$?
    wait "$installing" || true
    [[ ${TESTMESH_PYTHON_VERSIONS:-} == none ]] || export PATH=$PATH:$pythons/bin
    return "$code"
}

# ---- processes ----------------------------------------------------------------------------------
# Each has $state/NAME.pid, NAME.log and NAME.start: which build it is of, and its options.

# running NAME prints the pid where the one that we started is alive. A pid may belong to another
# program by now: the command line must be a node's or nginx's, with our folder.
running() {
    local name=$1 pid command
    # nginx removes its file when it ends. Under set -e, a failed $(<FILE) would end the script despite the ||.
    pid=$(cat "$state/$name.pid" 2>/dev/null) || return 1
    [[ $pid =~ ^[0-9]+$ && -r /proc/$pid/cmdline ]] || return 1
    command=$(tr '\0' ' ' 2>/dev/null <"/proc/$pid/cmdline") || return 1
    case $name in
    front) [[ $command == "nginx: master process "*" -p $front/ "* ]] || return 1 ;;
    *) [[ $command == *" node --data $state/$name "* || $command == *" node --data $(demo_home)/$name "* ]] || return 1 ;;
    esac
    printf '%s\n' "$pid"
}

# end NAME SIGNAL: asks it to, and after 40 s, longer than a drain takes, makes it.
end() {
    local pid waited=0
    if pid=$(running "$1"); then
        kill "-$2" "$pid" 2>/dev/null || true
        while running "$1" >/dev/null; do
            if ((waited++ >= 400)); then
                kill -KILL "$pid" 2>/dev/null || true
            fi
            sleep 0.1
        done
    fi
    rm -f "$state/$1.pid" "$state/$1.start"
}

# The nodes that were started and not stopped, including those that have died.
all_started() {
    local file
    for file in "$state"/node-*.pid "$state"/member.pid; do
        [[ ! -f $file ]] || basename "$file" .pid
    done
}

all_running() {
    local name
    for name in $(all_started); do
        if running "$name" >/dev/null; then
            printf '%s\n' "$name"
        fi
    done
}

# option_of NAME OPTION: its value on the command line of a running node.
option_of() {
    local pid
    pid=$(running "$1") && tr '\0' '\n' <"/proc/$pid/cmdline" | grep -A 1 -xF -- "$2" | tail -n 1
}

# Logs go on over starts, to a bound.
rotate() {
    if [[ -f $1 ]] && (($(stat -c %s "$1") > 67108864)); then
        mv "$1" "$1.1"
    fi
}

# answers URL [OPTION…]
answers() { curl -fsS --noproxy '*' --max-time 3 "$@" 2>/dev/null; }

is_taken() { (exec 3<>"/dev/tcp/$1/$2") 2>/dev/null; }

program_mark() { stat -Lc '%i %Y %s' "$program"; }

# ---- nodes --------------------------------------------------------------------------------------

port_of() { printf '%s\n' "$((first_port + $1 - 1))"; }

address_of() { printf '%s:%s\n' "$address" "$(port_of "$1")"; }

# A mesh's secret: who has it is a member. The nodes of this folder get one of their own.
make_key() {
    [[ -s $key_file ]] && return 0
    (
        umask 077
        head -c 32 /dev/urandom | od -An -v -tx1 | tr -d ' \n' >"$key_file.new"
        printf '\n' >>"$key_file.new"
        mv "$key_file.new" "$key_file"
    )
}

# A start that fails leaves nothing of its own running.
end_launched() {
    local name
    for name in "${launched[@]}"; do
        end "$name" TERM &
    done
    wait
}

# launch NAME OPTION…: starts a node in the background, or leaves the same one that runs alone.
# The options from --machine-nodes on change with `./boot.sh add`, which is no reason for a restart.
launch() {
    local name=$1 start_mark
    shift
    start_mark="$(program_mark) $(echo "$pythons"/bin/*) $*" # a node finds Pythons only at its start
    start_mark="${start_mark% --machine-nodes *} ${TESTMESH_NODES:-}"
    if running "$name" >/dev/null; then
        [[ -f $state/$name.start && $(<"$state/$name.start") == "$start_mark" ]] && return 0
        say "    stopping $name, which has an older build or other options"
        end "$name" TERM
    fi
    rotate "$state/$name.log"
    launched+=("$name")
    setsid nohup "$program" node --data "$nodes_home/$name" "$@" </dev/null >>"$state/$name.log" 2>&1 &
    printf '%s\n' "$!" >"$state/$name.pid"
    printf '%s\n' "$start_mark" >"$state/$name.start"
}

# wait_ready NAME URL MEMBERS: until it takes work and sees so many nodes, itself included.
wait_ready() {
    local name=$1 at=$2 waited=0
    until answers "$at/readyz" >/dev/null && (($(members "$name" "$at") >= $3)); do
        if ! running "$name" >/dev/null || ((waited++ >= 600)); then
            tail -n 30 "$state/$name.log" >&2
            die "$name did not start or does not see $3 nodes; the lines above are from $state/$name.log"
        fi
        sleep 0.1
    done
}

# members NAME URL: how many nodes it sees, by the keys of its /network.
members() {
    sed 's/^/Authorization: Bearer /' "$(option_of "$1" --data)/operator.token" 2>/dev/null |
        answers "$2/network" -H @- |
        "$python" -c 'import json, sys; print(len(json.load(sys.stdin)))' 2>/dev/null ||
        printf '0\n'
}

check_ports() {
    local i
    for ((i = 1; i <= node_count; i++)); do
        if ! running "node-$i" >/dev/null && is_taken "$address" "$(port_of "$i")"; then
            die "port $(port_of "$i") is taken by another program; choose others: TESTMESH_PORT=6001 ./boot.sh"
        fi
    done
    if ! running front >/dev/null && is_taken 127.0.0.1 "$front_port"; then
        die "port $front_port is taken by another program; choose another: HTTP_PORT=8081 ./boot.sh"
    fi
}

# launch_node NUMBER
launch_node() {
    local i=$1 other
    local -a options=(--listen "$(address_of "$i")" --name "node-$i" --key-file "$key_file"
        --uid-base "$((uid_base + (i - 1) * 1024))" --upload-max "$upload_max"
        --shared-envs "$state/envs" --trusted-proxy 127.0.0.1 "${demo_options[@]}")
    [[ ! -s $own_tokens ]] || options+=(--token-file "$own_tokens")
    options+=(--machine-nodes "$node_count")
    for ((other = 1; other <= node_count; other++)); do
        ((other == i)) || options+=(--join "$(address_of "$other")")
    done
    launch "node-$i" "${options[@]}"
}

start_nodes() {
    local i alive
    alive=$(all_running | grep -c .) || alive=''
    step "starting $node_count nodes${alive:+ ($alive already running)}"
    for ((i = 1; i <= node_count; i++)); do
        say "    node-$i at http://$(address_of "$i")"
    done | paste -d '' - -
    for ((i = 1; i <= node_count; i++)); do
        launch_node "$i"
    done
    for ((i = 1; i <= node_count; i++)); do
        wait_ready "node-$i" "http://$(address_of "$i")" "$node_count"
    done
}

# ---- the front ----------------------------------------------------------------------------------

find_nginx() { command -v nginx || command -v /usr/sbin/nginx; }

print_front_config() {
    local i
    local -a upstreams=()
    for ((i = 1; i <= node_count; i++)); do
        upstreams+=("$(address_of "$i")")
    done
    nginx/render.sh "$front" "$front_port" "$upload_max" "${upstreams[@]}"
}

start_front() {
    local i nginx
    nginx=$(find_nginx) || die "nginx is not installed: apt-get install nginx"
    mkdir -p "$front"
    print_front_config >"$front/nginx.conf.new"
    if running front >/dev/null; then
        if cmp -s "$front/nginx.conf.new" "$front/nginx.conf"; then
            rm "$front/nginx.conf.new"
            return 0
        fi
        end front QUIT
    fi
    mv "$front/nginx.conf.new" "$front/nginx.conf"
    step "starting nginx in front of them at $url"
    rotate "$front/access.log"
    rotate "$front/error.log"
    "$nginx" -p "$front/" -e "$front/error.log" -c "$front/nginx.conf" </dev/null >"$state/front.log" 2>&1 || {
        tail -n 20 "$state/front.log" "$front/error.log" >&2
        die "nginx did not start; the lines above are from $front/error.log"
    }
    ln -sf front/nginx.pid "$state/front.pid"
    launched+=(front)
    for ((i = 0; i < 100; i++)); do
        answers "$url/readyz" >/dev/null && return 0
        sleep 0.1
    done
    die "no node answers through nginx at $url; see $front/error.log"
}

# ---- without a sandbox --------------------------------------------------------------------------

# Prints the cause and the remedy if no sandbox can be created.
why_no_sandbox() {
    { NO_COLOR=1 "$program" doctor --python "$python" --node "$url" 2>/dev/null || true; } |
        awk '/^[a-z]/ { shown = /^missing +(bubblewrap|sandbox) / } shown { print "    " substr($0, 22) }'
}

is_unsandboxed_allowed() {
    local value=${TESTMESH_ALLOW_UNSANDBOXED:-}
    [[ ${value,,} =~ ^(1|yes|true|on)$ ]]
}

# Only the holder of a token of ours, on this machine, can send code to such nodes.
is_local_demonstration() {
    local name
    for name in TESTMESH_{ADVERTISE,CONFIG,JOIN,MESH,OPEN,REGISTER,REQUIRE_ISOLATION,TOKEN_FILE}; do
        [[ -z ${!name:-} ]] || return 1
    done
    [[ $verb =~ ^(boot|start|restart|add)$ && ! -s $own_tokens && $address =~ ^127[.][0-9.]+$ && $front_port != *:* ]]
}

# Replaces $nodes_home in the demonstration if the users of tests cannot reach $state.
demo_home() { say "/var/lib/testmesh-demo-$(cksum <<<"$state" | cut -d ' ' -f 1)"; }

as_tester() { setpriv --reuid="$uid_base" --regid="$uid_base" --clear-groups env "$@" 2>/dev/null; }

# Under root, tests get user ids of their own only if these can reach the data, Python and uv.
choose_reachable() {
    local found
    as_tester true || return 0
    # Nodes that the user has started without a sandbox keep their evaluations.
    if ! as_tester test -x "$state" && { [[ -d $(demo_home) || ! -d $state/node-1 ]] || ! is_unsandboxed_allowed; } &&
        install -d -m 711 "$(demo_home)" 2>/dev/null; then
        nodes_home=$(demo_home)
        say "    The data is in $(demo_home), because only root can reach its usual place."
    fi
    if [[ -z ${TESTMESH_PYTHON:-} ]] && found=$(cd / && as_tester python3 -Ic 'import sys; print(sys.executable)'); then
        demo_options+=(--python "$found")
    fi
    if found=$(command -v "${TESTMESH_UV:-uv}") && ! as_tester "$found" --version >/dev/null; then
        cmp -s "$found" "$nodes_home/uv" || install "$found" "$nodes_home/uv"
        demo_options+=(--uv "$nodes_home/uv")
    fi
}

# Open nodes must not meet nodes without a sandbox, so all stop when the demonstration begins or ends.
begin_demonstration() {
    step "there is no sandbox on this machine: starting a local demonstration without one"
    head -n 1 <<<"$no_sandbox" | shorten_lines
    if [[ ! -s $demo_tokens ]]; then
        verb_stop >/dev/null
        "$program" token new --scope evaluate,run --name demo --token-file "$demo_tokens" >/dev/null 2>&1 ||
            die "$demo_tokens cannot be written"
    fi
    use_own_token
    (umask 077 && say "Authorization: Bearer $TESTMESH_TOKEN" >"$demo_header")
    demo_options=(--allow-unsandboxed --token-file "$demo_tokens")
    choose_reachable
}

choose_isolation() {
    no_sandbox=$(why_no_sandbox)
    if [[ -n $no_sandbox ]] && is_local_demonstration &&
        { [[ -z ${TESTMESH_ALLOW_UNSANDBOXED:-} ]] || is_unsandboxed_allowed; }; then
        begin_demonstration
    elif [[ -n $no_sandbox ]] && ! is_unsandboxed_allowed && [[ -z ${TESTMESH_CONFIG:-} ]]; then
        die "the sandbox cannot be created, and only the local demonstration runs without one:"$'\n'"$no_sandbox"
    elif [[ -e $demo_tokens ]]; then
        verb_stop >/dev/null
        rm -f "$demo_tokens" "$demo_header" "$state/demo.txt"
    fi
}

print_demo_commands() {
    cat <<END
The README's commands, with the token:
    URL=$url AUTH=@$(printf %q "$demo_header")
    curl -H "\$AUTH" \$URL/network
    python3 -m zipfile -c projects.zip examples/calculator examples/bank-failing
    curl -H "\$AUTH" -F file=@projects.zip "\$URL/evaluation?wait=60"
    curl -H "\$AUTH" -H 'Content-Type: application/json' \\
         -d '{"projects": ["https://github.com/OWNER/NAME"]}' \$URL/evaluation
    curl -H "\$AUTH" \$URL/evaluation/ID
    curl -H "\$AUTH" \$URL/stats
    export TESTMESH_TOKEN=\$(cut -d ' ' -f 1 $(printf %q "$demo_tokens"))    # for testmesh
END
}

tell_no_sandbox() {
    [[ -n $no_sandbox ]] || return 0
    if [[ -s $demo_tokens ]]; then
        print_demo_commands >"$state/demo.txt"
        say "The token is the first word of $(short_path "$demo_tokens"); demo.txt beside it has commands for curl."
    fi
    say "warning: there is no sandbox, so run only code that you trust. These restrictions remain:"
    sed -nE 's/^ +((tests|installers): )/    \1/p' "$state/node-1.log" | tail -n 2 | fold -s -w "$columns"
    say "To get a sandbox, follow the advice of: $(short_path "$program") doctor"
}

# ---- the verbs ----------------------------------------------------------------------------------

prepare_start() {
    if running member >/dev/null; then
        die "this machine is a member of another mesh (./boot.sh join); run ./boot.sh stop first"
    fi
    if [[ ! $node_count =~ ^[0-9]+$ ]] || ((node_count < 1 || node_count > 16)); then
        die "TESTMESH_NODES must be a number from 1 to 16"
    fi
    choose_isolation
}

start_all() {
    check_ports
    make_key
    trap end_launched EXIT
    start_nodes
    start_front
    trap - EXIT
}

use_own_token() {
    local file
    for file in "$own_tokens" "$demo_tokens"; do
        [[ -s $file ]] || continue
        TESTMESH_TOKEN=$(awk '{ print $1; exit }' "$file")
        export TESTMESH_TOKEN
    done
}

build_and_start() {
    build_with_pythons
    prepare_start
    start_all
}

# print_table LOG: the table of the run in LOG. The client adds colours and verdicts only on a
# terminal, so for a terminal it shows the table again on a wide one of its own.
print_table() {
    if [[ -t 3 ]]; then
        "$python" -c 'import pty, sys; pty.spawn(sys.argv[1:])' sh -c 'stty cols 500 -onlcr && exec "$@"' sh \
            "$program" show --node "$url" "$(awk '$1 == "evaluation" { print $2; exit }' "$1")" </dev/null
    else
        cat "$1"
    fi | sed -n '\|mark/20|,/all together/p' | shorten_lines
} 3>&1 # inside the pipeline, descriptor 1 is never a terminal

# The program's path for an alias. The shell splits an alias into words again, so it is quoted twice.
alias_value() {
    if [[ $(printf %q "$program") != "$program" ]]; then
        say "\"$(printf %q "$program")\""
    elif [[ $program == "$caller_dir"/* ]]; then
        say "\$PWD/$(short_path "$program")"
    else
        say "$program"
    fi
}

verb_boot() {
    build_and_start
    use_own_token
    step "running the projects in examples/, some of which fail on purpose; this may take a minute"
    local code=0 folder log=$state/examples.log
    local -a samples=(examples)
    if [[ -n $no_sandbox ]]; then
        say "    p2p-sudoku is left out: its servers need the private network of a sandbox"
        samples=()
        for folder in examples/*/; do
            [[ $folder == */p2p-sudoku/ || -e $folder.testmesh-ignore ]] || samples+=("${folder%/}")
        done
    fi
    "$program" run --node "$url" --name examples --layout class "${samples[@]}" >"$log" || code=$?
    # Some examples fail on purpose: 1 tests failed, 5 no tests, 7 requirements not installable.
    case $code in
    0 | 1 | 5 | 7) ;;
    *) die "the examples could not be run (exit code $code); see $log, $front/error.log and $state/node-*.log" ;;
    esac
    print_table "$log"
    say $'\n'"Open $url in a browser, or try:"
    say "    export TESTMESH_NODE=$url"
    say "    alias testmesh=$(alias_value)"
    [[ ! -s $demo_tokens ]] ||
        say "    export TESTMESH_TOKEN=\$(cut -d ' ' -f 1 $(printf %q "$(short_path "$demo_tokens")"))"
    say "    testmesh tests --failed    show the failed tests with their messages"
    say "    testmesh run FOLDER        test your own projects (a folder or a zip)"
    if [[ -z $no_sandbox ]]; then
        say "    curl -F file=@projects.zip $url/evaluation"
        say "    ./boot.sh status           show the nodes; the mesh survives the loss of any one"
    fi
    say "    ./boot.sh stop             stop everything; the data stays"
    tell_no_sandbox
}

verb_assignment() {
    [[ -z ${TESTMESH_TOKEN_FILE:-} ]] ||
        die "TESTMESH_TOKEN_FILE is set, so ./boot.sh start is enough; then use testmesh assignment new"
    build_with_pythons
    prepare_start
    [[ -s $own_tokens ]] ||
        "$program" token new --scope evaluate,run --name instructor --token-file "$own_tokens" >/dev/null 2>&1 ||
        die "$own_tokens cannot be written"
    use_own_token
    start_all
    step "creating an assignment from examples/class"
    "$program" assignment new example --node "$url" --tests examples/class/tests --solution examples/class/solution \
        --roster examples/class/grades.csv --deadline "$(date -d '+7 days' +%F) 23:59" --late 10 --attempts 5
    "$program" assignment links example --node "$url" --base "$url" -o "$state/links.csv"
    cat <<END

As a student, open a link of $state/links.csv, and hand in a bank.py of examples/class/submissions.
As the instructor, open $url and log in with the first word of $own_tokens, or:
    export TESTMESH_NODE=$url TESTMESH_TOKEN=\$(cut -d ' ' -f 1 $(printf %q "$own_tokens"))
    alias testmesh=$(alias_value)
    testmesh assignment show example
    testmesh assignment publish example --close
The nodes want a token until you delete $own_tokens and run ./boot.sh start.
END
    tell_no_sandbox
}

verb_test() {
    TESTMESH_PROGRAM='' set_up deps/debian-test-base.txt # what is tested is built in any case
    if [[ " $* " =~ \ --(ci|only|full)[\ =] ]]; then
        install_optional deps/debian-test.txt
        install_from_conda deps/conda-test.txt
    fi
    if [[ " $* " == *' --full '* ]]; then
        install_optional deps/debian-full.txt
        install_from_conda deps/conda-full.txt
    fi
    install_test_python
    "$test_python" tests/run.py --build "$@" </dev/null
}

# Files that were added after data format 1 keep the rules; clang-tidy reads how each file is compiled.
verb_lint() {
    TESTMESH_PROGRAM='' set_up deps/debian-test-base.txt deps/debian-lint.txt
    command -v npm >/dev/null || die "lint needs Node.js 26 with npm, for ESLint; Debian's Node.js is too old"
    install_test_python
    cmake --preset debug </dev/null >"$state/lint.log" 2>&1 || {
        tail -n 20 "$state/lint.log" >&2
        die "the debug build cannot be configured; the full output is in $state/lint.log"
    }
    "$test_python" tests/lint.py "$@" </dev/null
}

# build_wheels TOOLS: one with the program and its libraries, and one with only the pytest plugin.
build_wheels() {
    local PATH=$1/bin:$PATH
    CMAKE_BUILD_PARALLEL_LEVEL=$jobs python -m build --wheel --no-isolation --outdir build/dist/plain \
        -Ccmake.define.TESTMESH_STATIC_ARCHIVE=ON . &&
        auditwheel repair --wheel-dir build/dist build/dist/plain/*.whl && # refuses a wheel without the program
        rm -r build/dist/plain &&
        python cmake/licenses.py build/dist/*.whl libarchive-dev python3-{packaging,poetry-core,tomli,yaml} \
            prism=web/prism/LICENSE &&
        python -m build --wheel --no-isolation --outdir build/dist -Cwheel.cmake=false .
}

verb_package() {
    command -v dpkg-query >/dev/null || die "packages can be built only on Debian and its derivatives"
    set_up deps/debian-package.txt
    local tools=$state/package-tools log=$state/package.log
    step "building packages"
    [[ -x $tools/bin/python ]] || "$python" -m venv "$tools"
    if ! {
        rm -rf build/dist build/package/*.deb && mkdir -p build/dist &&
            "$tools/bin/python" -m pip install --quiet -r deps/python-package.txt &&
            cmake --preset package && cmake --build --preset package --parallel "$jobs" &&
            mv build/package/*.deb build/dist/ && build_wheels "$tools"
    } </dev/null >"$log" 2>&1; then
        rm -rf build/dist
        tail -n 20 "$log" >&2
        die "the packages could not be built; the full output is in $log"
    fi
    printf '    %s\n' build/dist/*
}

verb_build() {
    set_up
    if [[ -n ${TESTMESH_PROGRAM:-} ]]; then
        say "nothing is built: TESTMESH_PROGRAM is $program"
        return 0
    fi
    build release testmesh
    say "built $program"
}

verb_start() {
    build_and_start
    tell_no_sandbox
}

# The other nodes and nginx keep running, so no request fails.
verb_add() {
    local pid live
    pid=$(running front) || die "nothing is running from this folder; ./boot.sh starts the nodes"
    node_count=$(grep -c '^ *server .* backup ' "$front/nginx.conf")
    print_front_config | cmp -s - "$front/nginx.conf" ||
        die "the mesh runs with other ports or limits; set the same variables as at its start"
    ((node_count++ < 16)) || die "a mesh has at most 16 full nodes; add workers instead (docs/operators/operations.md)"
    build_with_pythons
    prepare_start
    check_ports
    step "starting node-$node_count at http://$(address_of "$node_count")"
    trap end_launched EXIT
    launch_node "$node_count"
    wait_ready "node-$node_count" "http://$(address_of "$node_count")" 2
    trap - EXIT
    say "$node_count" >"$count_file"
    print_front_config >"$front/nginx.conf"
    kill -HUP "$pid"
    live=$(members "node-$node_count" "http://$(address_of "$node_count")")
    say "    it sees $live nodes, and nginx uses it too"
}

# The key of the mesh to join: from a file, the environment, an earlier time, or whoever sits there.
take_key() {
    local from=$1 to=$state/member.key text
    if [[ -n $from ]]; then
        text=$(cat -- "$from" 2>/dev/null) || die "--key $from cannot be read"
    elif [[ -n ${TESTMESH_CLUSTER_KEY:-} ]]; then
        text=$TESTMESH_CLUSTER_KEY
    elif [[ -s $to ]]; then
        return 0
    elif [[ -t 0 ]]; then
        read -rsp "The mesh's key (64 hexadecimal digits, .testmesh/cluster.key on the other machine): " text
        printf '\n'
    else
        die "the mesh's key is needed: --key FILE, a copy of .testmesh/cluster.key of the other machine"
    fi
    if ! grep -qxE '[0-9A-Fa-f]{64}' <<<"$text" || grep -qvxE '[0-9A-Fa-f]{64}|#.*|[[:space:]]*' <<<"$text"; then
        die "invalid key: expected a line of 64 hexadecimal digits"
    fi
    rm -f "$to"
    (umask 077 && printf '%s\n' "$text" >"$to")
}

# The address of this machine that the other one sees.
address_towards() {
    local ip
    ip=$(getent ahosts "$1" | awk '{ print $1; exit }')
    [[ -n $ip ]] || return 1
    ip -o route get "$ip" | sed -nE 's/.* src ([^ ]+).*/\1/p'
}

verb_join() {
    local target=${1:-} key='' advertise='' exposure='' towards
    local -a options=()
    [[ $target == *:* && $target != -* ]] ||
        die "join HOST:PORT [--key FILE] [--open | --token-file FILE] [--advertise HOST:PORT]"
    shift
    while [[ $# -gt 0 ]]; do
        case $1 in
        --open) exposure=$1 ;;
        --key) key=${2:?--key needs a file} && shift ;;
        --token-file) exposure="$1 ${2:?--token-file needs a file}" && options+=("$1" "$2") && shift ;;
        --advertise) advertise=${2:?--advertise needs an address} && shift ;;
        *) die "join: unknown option $1" ;;
        esac
        shift
    done
    if [[ -n $(all_running | grep -vx member || true) ]]; then
        die "the nodes of this folder already form a mesh; run ./boot.sh stop first"
    fi
    towards=$(address_towards "${target%:*}") || die "${target%:*}: unknown host, or no route to it"
    build_with_pythons
    take_key "$key"
    advertise=${advertise:-$towards:$first_port}
    if [[ $towards == 127.* ]]; then
        options+=(--listen "$towards:$first_port")
    elif [[ -n $exposure ]]; then
        [[ $exposure == --open ]] && options+=(--open)
        options+=(--listen "0.0.0.0:$first_port")
    else
        die "other machines must reach this node: use --token-file FILE (clients need one of its" \
            "tokens) or --open (anyone who reaches port $first_port can run code in this node's sandboxes)"
    fi
    step "joining the mesh at $target"
    cat <<END
    One node of this machine becomes a member: it runs modules for the mesh and keeps its results.
    It serves HTTP and the mesh at $advertise (TCP and UDP: both must get through firewalls).
    The mesh's key is kept in $state/member.key, readable only by its owner.
END
    trap end_launched EXIT
    launch member "${options[@]}" --advertise "$advertise" \
        --join "$target" --key-file "$state/member.key" --upload-max "$upload_max"
    wait_ready member "http://127.0.0.1:$first_port" 2
    trap - EXIT
    say "    it sees $(members member "http://127.0.0.1:$first_port") nodes. ./boot.sh stop makes it leave."
}

verb_restart() {
    verb_stop "$@"
    verb_start
}

# verb_stop [NODE…]: nodes end side by side, since each may wait for a module that runs.
verb_stop() {
    local name outcome="${*:+$* }stopped"
    if [[ -z $(all_running) ]] && ! running front >/dev/null; then
        outcome="nothing is running from this folder"
    fi
    [[ $# -gt 0 ]] || end front QUIT
    for name in ${*:-$(all_started)}; do
        end "$name" TERM &
    done
    wait
    say "$outcome"
}

verb_status() {
    local name pid at some=
    while read -r name; do
        if ! pid=$(running "$name"); then
            say "$name  is not running  log $state/$name.log"
            continue
        fi
        at=http://$(option_of "$name" --listen)
        at=${at/0.0.0.0/127.0.0.1}
        say "$name  pid $pid  $at  sees $(members "$name" "$at") nodes  log $state/$name.log"
        some=${some:-$at}
    done < <(all_started)
    if pid=$(running front); then
        say "nginx   pid $pid  $url  log $front/access.log"
        some=$url
    fi
    if [[ -z $some ]]; then
        say "nothing is running from this folder; ./boot.sh starts the nodes"
        return 1
    fi
    if [[ -x $program ]]; then
        "$program" ls --node "$some" --limit 5
    fi
}

verb_logs() {
    local -a files=()
    local file
    for file in "$state"/node-*.log "$state/member.log" "$front/error.log"; do
        [[ -f $file ]] && files+=("$file")
    done
    [[ ${#files[@]} -gt 0 ]] || die "there is no log yet: ./boot.sh starts the nodes"
    if [[ -t 1 ]]; then
        exec tail -n 20 -f "${files[@]}"
    fi
    cat "${files[@]}"
}

verb_clean() {
    verb_stop
    rm -rf "$root/build" "$state" "$(demo_home)"
    say "removed build/ and $state/"
    [[ ! -d $pythons ]] || say "The Pythons in $pythons stay, because other clones may use them."
}

print_help() {
    cat <<'END'
./boot.sh               set up, build, start four nodes and nginx, run examples/, show the marks
./boot.sh assignment    start the nodes with a token, and create an assignment with links for students
./boot.sh test          set up, build, run the quick tests; the last line counts them
./boot.sh test --ci     the other tests that CI runs, and all C tests with sanitizers
./boot.sh test --only NAME…
                        build and run only these suites, files or programs, in both sizes
./boot.sh test --full [PART…]
                        all tests with more rounds, which takes hours; --list names the parts
./boot.sh lint [--since COMMIT] [--full]
                        check the formatting, types and lint rules of all but the oldest files;
                        without --full, clang-tidy reads only the files that have changed
./boot.sh build         set up and build build/release/testmesh
./boot.sh package       build a Debian package and two wheels in build/dist
./boot.sh start         set up, build, start the nodes and nginx
./boot.sh add           add a node to the running mesh; later starts include it
./boot.sh stop [NODE…]  stop all nodes and nginx, or only some nodes, such as node-2; running modules finish
./boot.sh restart [NODE…]
                        stop in the same way, and then start everything that is not running
./boot.sh status        show the nodes and the last evaluations
./boot.sh logs          show the logs of the nodes
./boot.sh join HOST:PORT [--key FILE] [--open | --token-file FILE]
                        add this machine to a mesh on another machine
./boot.sh docker [--open | --token-file FILE] [--key FILE]
                        the same four nodes and nginx as containers
./boot.sh docker-node PORT [HOST:PORT] [--open | --token-file FILE] [--key FILE]
                        one container that starts a mesh or joins the one at HOST:PORT
./boot.sh docker-scale N
                        run N more nodes beside the four
./boot.sh docker-stop [--volumes]
                        remove all containers; with --volumes also their data
./boot.sh clean         delete build/ and .testmesh/ (tools and the data of the nodes)
./boot.sh help [COMMAND]
                        show this text, or the lines of one command, as COMMAND --help does

HTTP_PORT               port of nginx, for clients (8080; with docker 80)
TESTMESH_PORT           port of the first node (5001); the others use the next ones
TESTMESH_NODES          number of nodes (4, or the number after the last add)
TESTMESH_ADDRESS        address of the nodes (127.0.0.1). For one that other machines reach, or with
                        TESTMESH_HOST, also set TESTMESH_OPEN=1 or TESTMESH_TOKEN_FILE
TESTMESH_CLUSTER_KEY    key for join and docker, instead of --key
HOST_REAL_IP            address of this machine for nodes on other machines, with docker
                        (detected with --open or --token-file)
TESTMESH_CA_BUNDLE      certificate authorities for package indexes and git hosts, with docker
TESTMESH_WORKERS        number of nodes beside the four, with docker (0)
TESTMESH_PYTHON_VERSIONS
                        Pythons to install for the nodes, or none ("3.9 3.11 3.12 3.13 3.14 3.15")
TESTMESH_STATE          folder for data, logs and tools (.testmesh)
TESTMESH_PROGRAM        program to use instead of building one
TESTMESH_JOBS           number of parallel compilers (number of cores)
Other TESTMESH_… variables are options of the nodes: build/release/testmesh node --help
END
}

# verb_help [COMMAND]
verb_help() {
    [[ $# -le 1 ]] || refuse_word "$2"
    if [[ ${1:-boot} == boot ]]; then
        print_help
    else
        print_help | awk -v verb="$1" '!/^ / { shown = $1 == "./boot.sh" && $2 == verb } shown' | grep . || {
            print_help >&2
            exit 4
        }
    fi
}

refuse_word() {
    printf 'boot.sh: %s does not take "%s"; nothing was changed\n' "$verb" "$1" >&2
    verb_help "$verb" >&2
    exit 4
}

# Runs before a command has any effect. A command that takes words checks them itself.
check_words() {
    local word
    for word in "$@"; do
        if [[ $word == -h || $word == --help ]]; then
            verb_help "$verb"
            exit
        fi
    done
    case $verb in
    boot | assignment | build | package | start | add | status | logs | clean)
        [[ $# -eq 0 ]] || refuse_word "$1"
        ;;
    stop | restart)
        for word in "$@"; do
            [[ $word =~ ^node-[0-9]+$ && -f $state/$word.log ]] || refuse_word "$word"
        done
        ;;
    esac
}

# Read as a whole before it runs: this file may change under a script that takes minutes.
main() {
    local verb=${1:-boot}
    [[ $# -gt 0 ]] && shift
    check_words "$@"
    case $verb in
    status) use_own_token && "verb_$verb" "$@" ;;
    boot | assignment | test | lint | build | package | start | add | stop | restart | logs | join | clean | help) "verb_$verb" "$@" ;;
    docker | docker-node | docker-scale | docker-stop)
        # shellcheck source=deploy/docker/stack.sh
        source "$root/deploy/docker/stack.sh"
        "verb_${verb//-/_}" "$@"
        ;;
    -h | --help) verb_help "$@" ;;
    *)
        print_help >&2
        exit 4
        ;;
    esac
    exit
}

main "$@"
