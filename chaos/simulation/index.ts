// Parts of a node that a test can drive step by step: its disk, its clock and its state machine.
export { DigestMachine, DigestStorage, EMPTY_STATE } from './digest-machine.ts';
export { ProcessTime, Scheduler } from './scheduler.ts';
export { type DiskOutcomes, SimulatedDisk } from './simulated-disk.ts';
