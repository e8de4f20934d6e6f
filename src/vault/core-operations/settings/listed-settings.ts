import { isPayload, type Payload } from '../../../lib/index.ts';
import {
  fieldsFor,
  nameField,
  pathFields,
  type SettingKind,
} from '../../plugin/settings/setting-kinds.ts';
import { POLICY_KIND } from './setting-history.ts';
import type { SettingRef } from './setting-ref.ts';

const PAGE = 1000;

interface ListedSetting extends SettingRef {
  /** The fields in the path of its write. */
  readonly naming: Payload;
  /** What the list shows of it. */
  readonly item: Payload;
}

/**
 * Lists the settings of a kind with ordinary requests, in any order and including those in folders.
 * @param naming the fields that name their mount or parent.
 */
export async function* listedSettings(
  send: (operation: string, request: Payload) => Promise<Payload>,
  kind: SettingKind,
  naming: Payload,
  folder = '',
): AsyncIterable<ListedSetting> {
  const { list } = kind;
  const field = nameField(kind);
  if (list === undefined || field === undefined) return;
  const request = { ...naming, [field]: folder, limit: PAGE, anyOrder: true, byName: true };
  for (let after = ''; ; ) {
    const page = await send(list.name, fieldsFor(list, { ...request, after }));
    const items: unknown[] =
      ['items', ...Object.keys(list.response)].map((name) => page[name]).find(Array.isArray) ?? [];
    for (const listed of items) {
      const item = isPayload(listed) ? listed : { key: listed };
      after = String(item['key'] ?? item[field] ?? item[list.http?.keyedBy ?? '']);
      if (after.endsWith('/') && field in list.request) {
        yield* listedSettings(send, kind, naming, folder + after);
        continue;
      }
      const found = listedTarget(kind, naming, { [field]: folder + after, ...item });
      if (found !== undefined) yield { ...found, item };
    }
    if (page['more'] !== true || items.length === 0) return;
  }
}

function listedTarget(
  kind: SettingKind,
  folder: Payload,
  item: Payload,
): Omit<ListedSetting, 'item'> | undefined {
  if (kind.declared.identifiedBy) return { kind, naming: folder, target: { id: item['id'] } };
  if (kind.put.name === POLICY_KIND && item['name'] === 'root') return undefined;
  if (kind.put.name === 'catalog.register') {
    const naming = {
      kind: item['kind'] === 'secrets' ? 'secret' : item['kind'],
      name: item['type'],
    };
    const isRegistered = Boolean(item['sha256']);
    return isRegistered
      ? { kind, naming, target: { ...naming, version: item['version'] } }
      : undefined;
  }
  if (kind.put.name === 'pki.putIssuer') {
    const naming = { ...folder, issuerRef: item['issuerName'] || item['issuerId'] };
    return { kind, naming, target: naming };
  }
  const naming = { ...folder };
  for (const field of pathFields(kind.put))
    naming[field] ??= String(item[field]).replace(/\/$/, '');
  // The list has paths from the root namespace.
  if (kind.put.name === 'namespace.create')
    naming['path'] = String(naming['path']).split('/').at(-1);
  return { kind, naming, target: naming };
}
