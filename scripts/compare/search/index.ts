export { type Area, type Deliberate, defineArea, type Tools } from './area.ts';
export { marked } from './audit-marks.ts';
export type { Body } from './declared-fields.ts';
export { type Difference, seconds } from './observations.ts';
export type { Reply, RequestOptions, Side } from './side.ts';
