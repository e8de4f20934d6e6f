import { hasLeases, type IssuedByMounts } from '../mounts/unmount.ts';
import { asDuty } from '../plugin/hooks/duty-context.ts';
import { mountedKind } from '../records/lease-record.ts';
import { notEnded, revokeWherePossible } from './end-many.ts';
import { rangesBelow } from './find-leases.ts';
import type { LeaseDeps } from './lease-deps.ts';
import { moveLeases } from './move-leases.ts';

/** Lets mounts and namespaces end their leases before they are removed. */
export function issuedByMounts(deps: LeaseDeps): IssuedByMounts {
  return {
    revoke: (c, mount) =>
      revokeWherePossible(asDuty(c, undefined), deps, [
        { area: mount.area(mountedKind.lease), folder: [], mount },
      ]),
    async revokeAll(c, namespace, above) {
      const { result: all } = await c.transact((storage) => rangesBelow(storage, namespace, ''));
      const context = { ...asDuty(c, undefined), namespace };
      await revokeWherePossible(
        context,
        deps,
        all.filter(({ mount }) => mount !== undefined),
      );
      let isLeft = false;
      for (const { mount } of all)
        if (mount !== undefined && (await moveLeases(context, deps, mount, above))) isLeft = true;
      if (isLeft) deps.wake();
      return isLeft;
    },
    async requireNone(storage, namespace) {
      for (const { mount } of await rangesBelow(storage, namespace, ''))
        if (mount !== undefined && (await hasLeases(storage, mount)))
          throw notEnded({ failed: 1, lost: 0 });
    },
    needsOf: (type) => deps.ender.needsOf(type),
  };
}
