/** Carries deleted keys into another state, where they wait too. Each item is one difference, found by its head record. */

import { hex } from '../../lib/index.ts';
import type { GoingBack } from '../going-back/going-back.ts';
import { BATCH, type Head } from '../going-back/saved-keys.ts';
import type { KeyRule, RecordPair } from '../plugin/records/in-restore.ts';
import { fingerprintsOf, firstName } from '../plugin/records/restore-rules.ts';
import { addDeletedItem, readItem, waitingItem } from '../records/deleted-item.ts';
import { decodeRecord } from '../records/record-areas.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';

/** A larger item is carried without looking further, because a transaction can read only so much. */
const COMPARED_MAX = 8192;

export function deletedKeyRule(goingBack: () => GoingBack): KeyRule {
  return {
    material: () => [],
    describe: () => ({ noun: 'deleted key', name: '', policyPath: '' }),
    async compare(pair) {
      const { source, target, path } = pair;
      if (path.length > 1) return undefined;
      const { namespace } = target.mount.area(0);
      const idIn = ({ mount }: RecordPair['source']) => `${hex(mount.uuid)}-${path[0]}`;
      const item = waitingItem(source.storage, source.mount.area(0).namespace, 'key', idIn(source));
      const carried = item && { ...item, id: idIn(target) };
      if (carried === undefined || readItem(target.storage, namespace, carried)) return undefined;
      const { copiedTo } = target.value ? decodeRecord<Head>(target.value) : {};
      if (copiedTo === undefined && (await isInTarget(goingBack(), pair))) return undefined;
      const { paths, isPartial } = await nextBatch(pair, copiedTo);
      const above = `${source.mount.path}/`;
      return {
        what: `${carried.noun} ${carried.name || carried.path}, deleted but not purged`,
        policyPath: carried.path.startsWith(above) ? carried.path.slice(above.length) : '',
        isPartial,
        async carry(c) {
          for (const one of paths) await c.copy(pair.kind, one);
          await c.write(pair.kind, path, isPartial ? { copiedTo: paths.at(-1) } : {});
          if (!isPartial) addDeletedItem(c.storage, namespace, carried);
        },
      };
    },
  };
}

/** Whether the target is from before the deletion, and still has all the material. */
async function isInTarget(
  goingBack: GoingBack,
  { source, target, ...head }: RecordPair,
): Promise<boolean> {
  let count = 0;
  for (const [kind, rule] of goingBack.keyRulesOf(source.mount.type))
    for await (const saved of source.storage.walk(source.mount.area(head.kind), [
      ...head.path,
      String(kind),
    ])) {
      const path = saved.path.slice(2);
      const wanted = fingerprintsOf(rule, path, saved.value);
      const storedAs = (name: string) =>
        unlessDamaged(() => target.storage.get(target.mount.area(kind), path.with(-1, name)));
      const isKey = (name: string) => {
        const stored = storedAs(name);
        const present = stored && stored !== DAMAGED ? fingerprintsOf(rule, path, stored) : [];
        return wanted.every((one) => present.includes(one));
      };
      // A key that was carried before may have taken its name.
      const isPresent = isKey(
        firstName(path.at(-1) ?? '', (name) => isKey(name) || !storedAs(name)),
      );
      if (!isPresent || ++count > COMPARED_MAX) return false;
    }
  return true;
}

async function nextBatch({ source, kind, path: folder }: RecordPair, after: Head['copiedTo']) {
  const paths: (readonly string[])[] = [];
  let bytes = 0;
  for await (const { path, value } of source.storage.walk(source.mount.area(kind), folder, after)) {
    if (paths.length === BATCH.records || bytes >= BATCH.bytes) return { paths, isPartial: true };
    paths.push(path);
    bytes += value.length;
  }
  return { paths, isPartial: false };
}
