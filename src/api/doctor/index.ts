export type { Day } from './check.ts';
export { checks, type Result, runChecks } from './run-checks.ts';
export type { Source } from './source.ts';
