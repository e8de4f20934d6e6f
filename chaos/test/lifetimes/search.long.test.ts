import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { requirement } from '../../../test/harness/requirements.ts';
import { hasHashicorpVault } from '../../../test/harness/servers/hashicorp-vault.ts';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import { consumerNames } from '../../lifetimes/plan.ts';
import { KUBERNETES_PROGRAMS } from '../../lifetimes/program.ts';

const hasKubernetes = requirement(
  'Kubernetes',
  existsSync(KUBERNETES_PROGRAMS),
  'install micromamba',
);

test.runIf(hasHashicorpVault && hasKubernetes)(
  'every consumer outlives its tokens, leases and certificates',
  async ({ signal, skip }) => {
    // In this seed, the tokens of the client and of Vault's agent reach their maximum long before their leases.
    const flags = ['--seed=26', '--seeds=1', '--verbose', `--out=${temporaryFolder()}`];
    const search = spawn(process.execPath, ['chaos/main.ts', 'lifetimes', ...flags], {
      signal,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const story = await text(search.stdout);
    for (const name of consumerNames) expect(story).toContain(`: ${name} caused`);
    expect(story).toContain(', 0 with a violation');
    skip(story.includes('on a stalled machine'), 'the machine was too busy');
    expect(story).toContain('Seeds: 1 passed');
    expect(story).toContain('client holds long-lease 2');
  },
);
