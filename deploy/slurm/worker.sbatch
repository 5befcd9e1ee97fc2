#!/bin/bash
# Starts one worker with the processors and the memory of the job. It joins a standing node and exits when it is idle.
#
#     sbatch --array=1-8 worker.sbatch HOST:PORT KEY_FILE [options of testmesh node]
#
# docs/operators/clusters.md has the details.
#
#SBATCH --job-name=testmesh-worker
#SBATCH --nodes=1 --ntasks=1 --cpus-per-task=4 --mem=5G --time=2:00:00
# "B:" sends the signal to the worker alone, so that the running tests can finish.
#SBATCH --signal=B:TERM@360
set -euo pipefail

reserve_mb=1024 # for the worker itself and for installers

die() {
    printf 'worker.sbatch: %s\n' "$*" >&2
    exit 4
}

[[ $# -ge 2 && $1 == *:* ]] || die "usage: sbatch worker.sbatch HOST:PORT KEY_FILE [options of testmesh node]"
[[ -n ${SLURM_CPUS_ON_NODE:-} ]] || die "this is not a Slurm job: start it with sbatch"
join=$1 key_file=$2
shift 2

# A smaller allocation gets fewer slots, never less memory for a module: marks must not depend on the worker.
[[ " $* " != *" --module-memory"* ]] || die "set TESTMESH_MODULE_MEMORY instead of --module-memory: the slots depend on it"
module_memory=${TESTMESH_MODULE_MEMORY:-1G}
[[ ${module_memory^^} =~ ^([1-9][0-9]*)([MG])$ ]] || die "TESTMESH_MODULE_MEMORY must look like 512M or 2G"
module_mb=${BASH_REMATCH[1]}
[[ ${BASH_REMATCH[2]} == M ]] || module_mb=$((module_mb * 1024))
slots=$SLURM_CPUS_ON_NODE
memory_mb=${SLURM_MEM_PER_NODE:-$((${SLURM_MEM_PER_CPU:-0} * slots))} # 0: no limit
if ((memory_mb > 0 && memory_mb < reserve_mb + slots * module_mb)); then
    slots=$(((memory_mb - reserve_mb) / module_mb))
    ((slots > 0)) || die "the job has ${memory_mb}M of memory, and one slot needs $((reserve_mb + module_mb))M"
    printf 'worker.sbatch: %sM of memory are enough for %s slots only\n' "$memory_mb" "$slots" >&2
fi

# A host may have several networks: use the one that leads to the standing node.
host=${join%:*}
target=$(getent ahosts "${host//[][]/}" | awk 'NR == 1 { print $1 }') || die "$host: unknown host"
address=$(PATH=$PATH:/usr/sbin:/sbin ip -o route get "$target" | sed -nE 's/.* src ([^ ]+).*/\1/p') ||
    die "no route to $host"
[[ $address != *:* ]] || address="[$address]"

# Defaults as variables, so that options override them.
export TESTMESH_NAME=${TESTMESH_NAME:-$SLURMD_NODENAME-$SLURM_JOB_ID}
export TESTMESH_DATA=${SLURM_TMPDIR:-${TMPDIR:-/tmp}} TESTMESH_LISTEN=$address:0 TESTMESH_SLOTS=$slots
export TESTMESH_EXIT_WHEN_IDLE=${TESTMESH_EXIT_WHEN_IDLE:-5m} TESTMESH_DRAIN_TIMEOUT=${TESTMESH_DRAIN_TIMEOUT:-300s}
exec testmesh node --worker --join "$join" --key-file "$key_file" "$@"
