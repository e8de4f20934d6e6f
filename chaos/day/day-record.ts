import { z } from 'zod';
import type { RunRecord } from '../runner/record.ts';

const alertSchema = z.object({
  name: z.string(),
  /** `pending` and `untested`: the fault was too short for the alert to fire, or even to become pending. */
  outcome: z.enum(['fired', 'pending', 'untested', 'missed']),
  /** From the start of the fault until the alert fired. */
  afterMs: z.number().optional(),
  /** The outcome in words, to follow the name. */
  text: z.string(),
});

const exerciseSchema = z.object({
  title: z.string(),
  /** `unproven`: the fault failed, or the cluster did not show it or its heal. */
  outcome: z.enum(['played', 'unproven', 'skipped']),
  /** A description of the exercise, or the reason why it was not played. */
  text: z.string(),
  /** The fault and its selector, such as "kill leader". */
  variant: z.string().optional(),
  /** The clients' requests from the start of this fault to that of the next. */
  clients: z.object({ requests: z.number(), failed: z.number(), slowestMs: z.number() }).optional(),
  alerts: z.array(alertSchema),
});

/** All that a later day is compared with. */
export const daySchema = z.object({
  startedAt: z.string(),
  verdict: z.enum(['passed', 'failed', 'interrupted']),
  /** The id of a running cluster, or "" for a local one. */
  cluster: z.string(),
  builds: z.string(),
  members: z.number(),
  hasAlerts: z.boolean(),
  /** The machine was too busy to measure times. It is set when an earlier day is read. */
  wasBusy: z.boolean().optional(),
  exercises: z.array(exerciseSchema),
});

export type AlertResult = z.output<typeof alertSchema>;
export type ExerciseResult = z.output<typeof exerciseSchema>;
export type DayResult = z.output<typeof daySchema>;

/** `run.json`, with the fields that a standard day adds. */
export interface DayRecord extends RunRecord {
  readonly day?: DayResult;
  readonly earlierDay?: DayResult | undefined;
}
