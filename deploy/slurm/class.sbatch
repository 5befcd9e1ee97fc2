#!/bin/bash
# Marks a class inside one allocation: a full node on the first host, and a worker on every host.
#
#     sbatch class.sbatch RESULTS CLASS [options of testmesh run]
#
# The folder RESULTS, which must not exist yet, gets marks.csv, feedback.zip and a backup of the node.
# worker.sbatch must be in the same folder as this file. docs/operators/clusters.md has the details.
#
#SBATCH --job-name=testmesh-class
#SBATCH --nodes=2 --ntasks-per-node=1 --cpus-per-task=4 --mem=6G --time=2:00:00
set -euo pipefail

die() {
    printf 'class.sbatch: %s\n' "$*" >&2
    exit 4
}

[[ $# -ge 2 ]] || die "usage: sbatch class.sbatch RESULTS CLASS [options of testmesh run]"
[[ -n ${SLURM_JOB_ID:-} ]] || die "this is not a Slurm job: start it with sbatch"
results=$(realpath -m -- "$1")
shift
# Slurm runs a copy of this file, but remembers where it came from.
worker=$(dirname "$(squeue --noheader --jobs "$SLURM_JOB_ID" --format %o)")/worker.sbatch
[[ -f $worker ]] || die "$worker does not exist"
address=$(getent ahostsv4 "$SLURMD_NODENAME" | awk '$1 !~ /^127\./ && !found++ { print $1 }') || true
[[ -n $address ]] || die "the name $SLURMD_NODENAME has no address that other hosts can reach"

# Other users of the cluster can reach the ports. All hosts read the key from RESULTS.
umask 077
mkdir -- "$results"
scratch=$(mktemp -d "${SLURM_TMPDIR:-${TMPDIR:-/tmp}}/testmesh-class-XXXXXX")
node='' workers=''
stop() { kill "$1" 2>/dev/null && wait "$1" || true; }
clean_up() {
    # A signal to srun would kill the workers before they have deleted their data.
    if [[ -n $workers ]] && scancel --signal=TERM "$SLURM_JOB_ID.0" 2>/dev/null; then
        wait "$workers" || true
    fi
    stop "$workers"
    stop "$node"
    rm -rf -- "$scratch" "$results/cluster.key"
}
trap clean_up EXIT
od -An -v -tx1 -N 32 /dev/urandom | tr -d ' \n' >"$results/cluster.key"
TESTMESH_TOKEN=$(testmesh token new --scope evaluate --token-file "$scratch/tokens")

testmesh node --no-tests --allow-single --listen "$address:0" --data "$scratch/data" --log-format json \
    --key-file "$results/cluster.key" --token-file "$scratch/tokens" >"$results/node.log" 2>&1 &
node=$!
until url=$(grep -s '"node_ready"' "$results/node.log" | grep -oE -m 1 'http://[0-9.]+:[0-9]+'); do
    kill -0 "$node" 2>/dev/null || die "the node did not start: $(tail -n 10 "$results/node.log")"
    sleep 0.2
done

# Without --no-kill and --wait=0, the loss of one host or worker would end the others.
TESTMESH_EXIT_WHEN_IDLE=24h srun --no-kill --kill-on-bad-exit=0 --wait=0 --cpus-per-task "${SLURM_CPUS_PER_TASK:-1}" \
    bash "$worker" "${url#http://}" "$results/cluster.key" >"$results/workers.log" 2>&1 &
workers=$!

export TESTMESH_NODE=$url TESTMESH_TOKEN
testmesh run "$@" &
run=$!
while kill -0 "$run" 2>/dev/null; do
    if ! kill -0 "$workers" 2>/dev/null; then
        stop "$run"
        die "no worker is left: $(grep -v '^srun: ' "$results/workers.log" | tail -n 3)"
    fi
    sleep 1
done
code=0
wait "$run" || code=$?
case $code in
0 | 1 | 5 | 7) code=0 ;; # failed tests and broken projects are results, too
3) ;;                    # some projects have no mark, through a fault of the mesh
*) exit "$code" ;;
esac
testmesh export --tests --output "$results/marks.csv"
testmesh export --as feedback --output "$results/feedback.zip"
testmesh backup --data "$scratch/data" "$results/backup"
exit "$code"
