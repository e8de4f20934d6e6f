import type { Plugin, RecordKind } from '../plugin/plugin.ts';
import { type Item, rulesOf } from '../plugin/records/in-restore.ts';
import { settingItem } from '../plugin/records/setting-rules.ts';

export type DeclaredKind = Pick<
  RecordKind,
  'number' | 'inRestore' | 'comesWithMount' | 'items' | 'refersTo' | 'policiesOf'
>;

/** Adds the items that follow from the declarations of settings, so that no plug-in can forget them. */
export function withSettings(
  kinds: readonly DeclaredKind[],
  plugins: readonly Plugin[],
): DeclaredKind[] {
  const writes = plugins.flatMap(({ operations }) => operations.filter(({ setting }) => setting));
  return kinds.map((kind) => {
    const { key, revocation } = rulesOf(kind);
    const derived = writes.flatMap(({ setting, pathTemplate, request }): Item[] => {
      if (setting?.record?.kind !== kind.number) return [];
      const { noun, only, defaults } = setting.record;
      const path = pathTemplate
        .replace(/^(?:auth\/)?\{mount\}\//, '')
        .replace(/\{\w+\}$/, '{name}');
      const label = [only === undefined ? noun : `setting ${path}`, path] as const;
      if (key || revocation || setting.isOfKeys) return [{ label, only }];
      const widenedBy = Object.fromEntries(
        Object.entries(request).map(([name, field]) => [name, field.widenedBy]),
      );
      // A first connection restricts nothing.
      const inForce = setting.credentials ? undefined : defaults;
      return [settingItem(label, { only, defaults: inForce, widenedBy })];
    });
    return { ...kind, items: [...(kind.items ?? []), ...derived] };
  });
}

export function itemAt({ items }: DeclaredKind, path: readonly string[]): Item | undefined {
  return items?.find(({ only }) => only === undefined || only === path[0]);
}
