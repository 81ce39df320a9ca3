#!/bin/bash
# A sweep as a Slurm array job; each task plays its share of the seeds on its cores.
#   sbatch --export=ALL,SCENARIO=scenarios/02-steady-unicast.toml,FIRST=1,LAST=100000 slurm.sbatch
# A task that was lost is submitted again by its index: sbatch --array=17 --export=ALL,PARTS=100,... slurm.sbatch
# Arguments after the file go to the sweep: sbatch ... slurm.sbatch --set topology.loss=1%,5%
#SBATCH --job-name=tom-sim
#SBATCH --array=0-99
#SBATCH --ntasks=1
#SBATCH --cpus-per-task=4
#SBATCH --mem-per-cpu=1G
#SBATCH --time=02:00:00
#SBATCH --output=tom-sim-%A-%a.log
set -eu
INDEX=${SLURM_ARRAY_TASK_ID:?this is a Slurm array job: submit it with sbatch}
PARTS=${PARTS:-${SLURM_ARRAY_TASK_COUNT:-1}}
SCENARIO=${SCENARIO:?which scenario: sbatch --export=ALL,SCENARIO=FILE}
FIRST=${FIRST:-1} LAST=${LAST:-1000} OUT=${OUT:-out}

# share: begin
# Part INDEX of PARTS, from 0 on: a whole share of FIRST..LAST, and one seed more for the first of them.
COUNT=$((LAST - FIRST + 1))
EACH=$((COUNT / PARTS)) MORE=$((COUNT % PARTS))
FROM=$((FIRST + INDEX * EACH + (INDEX < MORE ? INDEX : MORE)))
TO=$((FROM + EACH - (INDEX < MORE ? 0 : 1)))
if [ "$FROM" -gt "$TO" ]; then echo "part $INDEX of $PARTS: no seed is left for it"; exit 0; fi
# share: end

exec srun "${TOM_SIM:-tom-sim}" sweep "$SCENARIO" --seeds "$FROM..$TO" --out "$OUT/part-$INDEX" \
  --jobs "${SLURM_CPUS_PER_TASK:-0}" --quiet "$@"
