export { BackgroundJob, type NextRound } from './background-job.ts';
export { PermitScope } from './permit.ts';
export { type JobDeps, runGuarded } from './run-guarded.ts';
export { nextTaskGeneration, runTask, taskGeneration } from './task.ts';
