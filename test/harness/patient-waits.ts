import { vi } from 'vitest';

// By default, these wait for a second, which is too short on a machine that runs many tests.
const { waitFor, waitUntil } = vi;
const PATIENCE_MS = 120_000;

type Limits = Parameters<typeof waitFor>[1];

const patient = (limits: Limits): Limits =>
  typeof limits === 'number' ? limits : { timeout: PATIENCE_MS, ...limits };

vi.waitFor = (check, limits) => waitFor(check, patient(limits));
vi.waitUntil = (check, limits) => waitUntil(check, patient(limits));
