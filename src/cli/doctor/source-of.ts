import type { Source } from '../../api/doctor/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { Progress } from '../output/progress.ts';
import { bestView } from '../requests/cluster-status.ts';

const TIMEOUT_MS = 10_000;

/** The response that `--show-policy` assumes, so that the other requests are made, too. */
const assumed = {
  members: [{}],
  mounts: [
    { type: 'acme', path: '+' },
    { type: 'kmip', path: '+' },
  ],
};

/** Lets the checks reach the cluster as a client. */
export function sourceOf(cli: Cli): Source {
  const prometheus = cli.options.text('prometheus');
  return {
    namespace: cli.namespace,
    flags: cli.options.has('namespace') ? ['--namespace', cli.namespace] : [],
    call: (operation, request) => cli.call(operation, request, assumed as never),
    async callAt(operation, request, { apiAddress: address }) {
      const options = { address, signal: cli.io.signal, assumed: {} };
      return await (await cli.client()).call(operation, request, options);
    },
    wallMs: () => Date.now(),
    bestView: (first) => bestView(cli, first),
    alertRules: () => (prometheus === undefined ? undefined : rulesOf(prometheus)),
    progress: () => new Progress(cli),
  };
}

async function rulesOf(server: string): Promise<ReadonlySet<string>> {
  const url = `${server.replace(/\/+$/, '')}/api/v1/rules?type=alert`;
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const { data } = (await response.json()) as {
      readonly data: {
        readonly groups: readonly { readonly rules: readonly { readonly name: string }[] }[];
      };
    };
    return new Set(data.groups.flatMap(({ rules }) => rules.map(({ name }) => name)));
  } catch (error) {
    throw usageError('Cannot query Prometheus: that address returns no list of rules', {
      cause: error,
    });
  }
}
