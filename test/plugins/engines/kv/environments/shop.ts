import type { Payload } from '../../../../../src/lib/index.ts';
import { json, parsed, type VaultFixture } from '../../../../harness/vault.ts';

/** A rule of a policy for a path in the mount "secret". */
export function rule(path: string, capabilities: string, more = ''): string {
  return `path "secret/${path}" {\ncapabilities = ${JSON.stringify(capabilities.split(' '))}\n${more}\n}\n`;
}

/** The part of a rule that makes capabilities need approval. */
export function approvalFor(capabilities: string): string {
  return `control_group = {
    factor "leads" {
      controlled_capabilities = ${JSON.stringify(capabilities.split(' '))}
      identity { group_names = ["leads"] }
    }
  }`;
}

/** Shortcuts for secrets in the mount "secret". They run as root unless they get a token. */
export function secretsOf(vault: () => VaultFixture) {
  const at = (path: string) => ({ mount: 'secret', path });
  const by = (token?: string) => (token === undefined ? {} : { token });
  const preview = (from: string, to: string, token?: string, prune = false) =>
    vault().call(
      'kv.previewPromotion',
      { from: `secret/${from}`, to: `secret/${to}`, prune },
      by(token),
    );
  return {
    at,
    preview,
    put: (path: string, data: Payload) => vault().call('kv.put', { ...at(path), data: json(data) }),
    data: async (path: string, version = 0) =>
      parsed((await vault().call('kv.get', { ...at(path), version })).data),
    mark: (path: string, fields: string) =>
      vault().call('kv.putMetadata', {
        ...at(path),
        customMetadata: { entries: { environment_fields: fields } },
      }),
    diff: (paths: string, token?: string, namesOnly = false) =>
      vault().call(
        'kv.diff',
        { paths: paths.split(' ').map((path) => `secret/${path}`), namesOnly },
        by(token),
      ),
    /** The request that promotes everything that a preview would write. */
    planned: async (from: string, to: string, token?: string, prune = false) => {
      const secrets = (await preview(from, to, token, prune)).secrets.map((secret) => ({
        ...secret,
        fields: secret.fields.filter(({ action }) => action !== 'keep' && action !== 'omit'),
      }));
      return { ...at(to), from: `secret/${from}`, secrets };
    },
  };
}
