import { StrongroomError } from '../../lib/index.ts';

/** The codes with which a plug-in's own text can reach the caller. */
const OF_PLUGIN: readonly string[] = [
  'plugin.refused',
  'plugin.denied',
  'plugin.unknown-path',
  'plugin.rate-limited',
  'plugin.failed',
  'request.unknown-operation',
];

/** Whether the plug-in itself has reported an error. Its text may contain secrets, so it must not be logged or stored. */
export function isOfPlugin(error: unknown): boolean {
  return error instanceof StrongroomError && OF_PLUGIN.includes(error.code) && !isOutage(error);
}

/** Whether the plug-in didn't run, or didn't respond. The text of such an error is ours. */
export function isOutage(error: unknown): boolean {
  return error instanceof StrongroomError && error.details['outage'] !== undefined;
}

/** Whether the plug-in has reported that the caller should retry later. */
export function isBusy(error: unknown): error is StrongroomError {
  const status = error instanceof StrongroomError ? Number(error.details['pluginStatus']) : 0;
  return [429, 502, 503, 504].includes(status);
}
