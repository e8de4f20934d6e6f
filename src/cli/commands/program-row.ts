import type { StrongroomRow } from '../command-table.ts';
import { flag } from '../input/flag.ts';
import { everyFormat } from '../output/document.ts';

/** The program itself, with the flags that all its commands have. */
export const programRow: StrongroomRow = {
  about: 'Strongroom: a distributed secrets vault',
  flags: {
    '-a, --address <host:port>': 'nodes, separated by commas (STRONGROOM_ADDR)',
    '--ca-cert <file>': "the cluster's CA (STRONGROOM_CACERT)",
    '--namespace <path>': 'the namespace to work in (STRONGROOM_NAMESPACE)',
    '--region <region>': 'prefer nodes of this region (STRONGROOM_REGION)',
    '--consistency <level>':
      'linearizable, bounded:MS, revision:N or eventual (STRONGROOM_CONSISTENCY)',
    '--timeout <duration>': 'timeout of each request (STRONGROOM_TIMEOUT; 30s)',
    '--insecure-plaintext': 'disable TLS; for development only',
    '--reason <text>': 'request approval for a write, if a policy requires it',
    '--show-policy': 'print the policy that the command needs, and do nothing else',
    '--format <format>': flag.text('STRONGROOM_FORMAT', { choices: everyFormat }),
  },
};
