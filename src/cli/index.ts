export { exitStatus } from './errors/exit-status.ts';
export type { ApiClient, CliIo, Target } from './io.ts';
export type {
  ChaosCommands,
  ChaosConsole,
  DayOptions,
  LiveOptions,
  PrometheusOptions,
  TargetOptions,
} from './load-chaos.ts';
export { renderFittedTable } from './output/fitted-table.ts';
export { renderSection, renderTable, safeForTerminal } from './output/table.ts';
export { createProgram, runCli } from './program.ts';
