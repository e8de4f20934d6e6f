import {
  decodePair,
  describeChange,
  describedAs,
  firstName,
  type InRestore,
  type Label,
} from '../../../vault/index.ts';
import { defaultKeyItem } from '../default-key-item.ts';
import {
  deleteIssuer,
  type Issuer,
  issuerIdOf,
  issuerList,
  issuers,
  replaceIssuer,
  setDefault,
} from './issuers.ts';
import { kinds } from './records.ts';

const LABEL: Label = ['SSH issuer', 'issuer/{name}'];

export const issuerInRestore: InRestore = {
  key: {
    material(_, value) {
      const { privateKey, managedKey } = issuers.decode(value);
      return [privateKey ?? managedKey ?? []].flat();
    },
    describe: (_, [id = ''], value) => describedAs(LABEL, [issuers.decode(value).name || id]),
    needs: () => [{ kind: kinds.config, path: ['issuers'] }],
    remove: (c, [id = '']) => deleteIssuer(c, id),
    compare(pair) {
      const { source, target } = decodePair<Issuer>(pair);
      if (source === undefined || target !== undefined) return undefined;
      const { id } = source;
      const wanted = pair.newName ?? source.name;
      const name = firstName(wanted, (one) => (issuerIdOf(pair.target, one) ?? id) === id);
      const present = issuerIdOf(pair.target, 'default');
      const presentAtMs = present && issuers.read(pair.target, present)?.createdAtMs;
      const isDefault =
        issuerList(pair.source).defaultId === id &&
        (!presentAtMs || presentAtMs < source.createdAtMs);
      return {
        ...describeChange(LABEL, [source.name || id], 'created'),
        renamedTo: name === wanted ? undefined : name,
        carry: (c) => replaceIssuer(c, { ...source, name }, isDefault),
      };
    },
  },
};

export const defaultItem = defaultKeyItem(['default SSH issuer', 'config/issuers'], {
  only: 'issuers',
  kind: kinds.issuer,
  read: (c) => issuerIdOf(c, 'default'),
  write: setDefault,
});
