import { toPem } from '../../../formats/x509/index.ts';
import type { Exported } from '../../../vault/index.ts';
import { type Ca, CONFIG, cas, configs, find, kinds, objects } from './records.ts';

export const exportedKmip: Exported = {
  isCopyable: true,
  protectedItems: {
    ca: (c) => privateKeyOf(configs.read(c, CONFIG)?.ca),
    'ca/{name}': (c, name) => privateKeyOf(find(cas, c, name)),
    'scope/{parent}/object/{name}'(c, id, scope) {
      const found = find(objects, c, scope, id);
      return found && { attributes: found.attributes, object: found.content };
    },
  },
  secretOf: (kind, path) =>
    kind === kinds.object ? { path, readAt: `scope/${path.join('/object/')}` } : undefined,
};

function privateKeyOf(ca: Ca | undefined) {
  if (ca === undefined || !('privateKey' in ca)) return undefined;
  return { private_key: toPem(Buffer.from(ca.privateKey, 'base64'), 'PRIVATE KEY') };
}
