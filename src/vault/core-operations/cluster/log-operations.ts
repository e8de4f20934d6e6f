import { invalidRequest, StrongroomError, sleep, systemClock } from '../../../lib/index.ts';
import type { LogLevel, LogLevels } from '../../../lib/telemetry/index.ts';
import { message } from '../../plugin/messages/message.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';

/** Maps Vault's log levels to ours. Vault has more, and several names for some of them. */
const levels: ReadonlyMap<string, LogLevel> = new Map([
  ['trace', 'debug'],
  ['debug', 'debug'],
  ['notice', 'info'],
  ['info', 'info'],
  ['warning', 'warn'],
  ['warn', 'warn'],
  ['err', 'error'],
  ['error', 'error'],
  ['silent', 'silent'],
]);

const part = {
  type: 'string',
  httpName: [],
  max: 64,
  about: 'Component of the node; empty: all',
} as const;
const logger = message('NodeLogger', {
  part: { type: 'string', about: 'Component of the node, as its log lines name it' },
  level: { type: 'string', about: 'The lowest level that is logged' },
});
const listRequest = { part } as const satisfies MessageSpec;
const listResponse = {
  loggers: { type: { list: { message: logger } }, about: 'Sorted by name' },
} as const satisfies MessageSpec;
const setRequest = {
  part,
  level: { type: 'string', max: 16, about: '"debug", "info", "warn", "error" or "silent"' },
} as const satisfies MessageSpec;
const done = message('NodeLoggerChangeResponse', {});
const WAIT_MS_MAX = 20_000;
/** How long log lines are gathered before they are sent, because each response is audited. */
const GATHER_MS = 500;
const readRequest = {
  level: { type: 'string', max: 16, about: 'The lowest level; empty: "info"' },
  after: { type: 'uint64', about: 'The `next` of the previous response; 0: from now on' },
  waitMs: { type: 'uint32', max: WAIT_MS_MAX, about: 'How long to wait for a line' },
} as const satisfies MessageSpec;
const readResponse = {
  lines: { type: { list: 'string' }, about: 'The lines of the log, as JSON' },
  next: { type: 'uint64', about: 'Pass it as `after` to continue' },
} as const satisfies MessageSpec;

/** Operations that follow a node's log and change its log level until it restarts. */
export function logOperations(own: () => LogLevels): readonly Operation[] {
  const shared = {
    pathTemplate: 'sys/loggers',
    policyPath: (request: { readonly part: string }) =>
      request.part === '' ? 'sys/loggers' : `sys/loggers/${request.part}`,
    needsSudo: () => true,
    rootNamespaceOnly: true,
    http: { alsoAt: ['sys/loggers/{part}'] },
  } as const;
  const set = (name: string, level?: LogLevel) => {
    if (!own().set(name === '' ? undefined : name, level)) throw unknown(name);
    return {};
  };
  return [
    defineOperation({
      ...shared,
      name: 'cluster.loggers',
      summary: 'Shows the log levels of this node',
      capability: 'read',
      request: listRequest,
      response: listResponse,
      run: {
        kind: 'node',
        at: 'here',
        handle(_, { part: name }) {
          const loggers = own()
            .all()
            .filter((entry) => name === '' || entry.part === name);
          if (loggers.length === 0) throw unknown(name);
          return { loggers };
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'cluster.setLogger',
      summary: 'Sets the log level of this node until it restarts',
      capability: 'update',
      // A retry could reach another node, which would change its own level.
      repeat: 'never',
      request: setRequest,
      response: done,
      run: {
        kind: 'node',
        at: 'here',
        handle(_, { part: name, level }) {
          const known = levels.get(level.toLowerCase());
          if (known !== undefined) return set(name, known);
          throw invalidRequest(
            level === ''
              ? 'level is required'
              : 'invalid level provided: use debug, info, warn, error or silent',
          );
        },
      },
    }),
    defineOperation({
      name: 'cluster.readLog',
      summary: 'Follows the log of the responding node',
      pathTemplate: 'sys/monitor',
      capability: 'read',
      needsSudo: () => true,
      rootNamespaceOnly: true,
      request: readRequest,
      response: readResponse,
      run: {
        kind: 'node',
        at: 'here',
        async handle({ signal }, { level, after, waitMs }) {
          const known = levels.get(level === '' ? 'info' : level.toLowerCase());
          if (known === undefined) throw invalidRequest('unknown log level');
          const { tail } = own();
          const untilMs = systemClock.monotonicMs() + waitMs;
          for (let from = after; ; ) {
            const read = tail.read(known, from);
            const leftMs = untilMs - systemClock.monotonicMs();
            if (read.lines.length > 0 || leftMs <= 0 || signal.aborted) return read;
            from = read.next;
            await tail.nextLine(systemClock, leftMs, signal);
            await sleep(systemClock, Math.min(GATHER_MS, leftMs), signal);
          }
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'cluster.resetLogger',
      summary: 'Resets the log level of this node to its configuration',
      capability: 'delete',
      repeat: 'never',
      request: listRequest,
      response: done,
      run: { kind: 'node', at: 'here', handle: (_, { part: name }) => set(name) },
    }),
  ];
}

function unknown(name: string): StrongroomError {
  return invalidRequest(`logger ${JSON.stringify(name)} not found`);
}
