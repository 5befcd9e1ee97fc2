#!/usr/bin/env bash
# Installs the Python versions that this machine lacks, for boot.sh and for the container image:
#
#     deps/pythons.sh FOLDER [VERSION…]
#     deps/pythons.sh --find FOLDER VERSION      installs nothing; prints the program, or fails
#
# FOLDER/bin gets a link python3.N for each, so a node finds them if that folder is on its PATH. It
# gets no python3, so the default stays the machine's. FOLDER/VERSION.failed has the output of a
# failed installation, and prevents another attempt. Failures are one line, and the exit code is 0.
set -euo pipefail

is_query=''
[[ $1 != --find ]] || { is_query=yes && shift; }
folder=$1
shift
read -ra versions <<<"${*//,/ }"
[[ ${#versions[@]} -gt 0 ]] || versions=(3.9 3.11 3.12 3.13 3.14 3.15)
[[ ${versions[*]} != none ]] || exit 0
limit_s=300 # for each version

give_up() {
    printf '    (%s)\n' "$*"
    exit 0
}

# A sandbox has its own copy of these folders; see python_is_covered().
is_covered() { [[ $(realpath -m "$1")/ =~ ^/(tmp|var/tmp|dev/shm|work)/ ]]; }

# is_usable PROGRAM VERSION. A node ignores scripts, which are the shims of version managers.
is_usable() {
    [[ -x $1 ]] && cmp -s -n 4 "$1" <(printf '\177ELF') && ! is_covered "$1" &&
        [[ $("$1" -ISc 'import ctypes, sys, zlib; print("3.%d%s" % (sys.version_info[1], sys.abiflags))' \
            2>/dev/null) == "$2" ]]
}

# Looks where runner/env/python_installed.c does. The program cannot be asked: it is being compiled.
find_python() {
    local program
    local -a on_path
    mapfile -t on_path < <(type -aP "python$1")
    for program in "$folder/bin/python$1" "${on_path[@]}" \
        "${UV_PYTHON_INSTALL_DIR:-${XDG_DATA_HOME:-${HOME:-}/.local/share}/uv/python}/cpython-$1".*-*/bin/python3 \
        "${PYENV_ROOT:-${HOME:-}/.pyenv}/versions/$1".{?,??}/bin/python3; do
        is_usable "$program" "$1" && printf '%s\n' "$program" && return 0
    done
    return 1
}

is_present() { find_python "$1" >/dev/null; }

if [[ -n $is_query ]]; then
    find_python "$1"
    exit
fi

# The link comes last, so an interrupted installation is repeated.
install_version() {
    local prefix=$folder/$1 conda program
    rm -rf "$prefix"
    if conda=$(command -v micromamba || command -v mamba || command -v conda); then
        CONDA_PKGS_DIRS=$folder/cache timeout --foreground "$limit_s" "$conda" create --yes --prefix "$prefix" \
            --override-channels --channel conda-forge "python=$1" || return 1
    else
        # Sandboxes cannot write the byte code of the standard library.
        timeout --foreground "$limit_s" "${TESTMESH_UV:-uv}" python install --no-bin --no-cache --compile-bytecode \
            --install-dir "$prefix" "$1" || return 1
    fi
    for program in "$prefix"/{.,cpython-"$1".*}/bin/"python$1"; do
        is_usable "$program" "$1" && ln -sfr "$program" "$folder/bin/python$1" && return 0
    done
    echo "the installed Python cannot be used"
    return 1
}

missing=()
for version in "${versions[@]}"; do
    [[ $version =~ ^3\.([89]|[1-9][0-9])$ ]] ||
        give_up "no Python is installed: TESTMESH_PYTHON_VERSIONS takes versions such as 3.12, or none, not $version"
    is_present "$version" || missing+=("$version")
done
[[ ${#missing[@]} -gt 0 ]] || exit 0

umask 022 # tests run as other users
if is_covered "$folder" || ! mkdir -p "$folder/bin" 2>/dev/null || [[ ! -w $folder ]]; then
    give_up "Python ${missing[*]} not installed: $folder is read-only or hidden from sandboxes; set XDG_DATA_HOME"
fi
exec 9<"$folder"
flock 9 # all clones of a user share the folder

failed=()
for version in "${missing[@]}"; do
    log=$folder/$version.log
    if [[ ! -e $folder/$version.failed ]] && ! is_present "$version"; then
        printf '==> installing Python %s in %s\n' "$version" "$folder"
        if ! install_version "$version" </dev/null >"$log" 2>&1; then
            rm -rf "${folder:?}/$version"
            mv "$log" "$folder/$version.failed"
        fi
    fi
    [[ ! -e $folder/$version.failed ]] || failed+=("$version")
done
rm -rf "$folder/cache"
[[ ${#failed[@]} -eq 0 ]] ||
    give_up "Python ${failed[*]} could not be installed; see $folder/*.failed, and delete these files to try again"
