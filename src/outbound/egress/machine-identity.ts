import { StrongroomError } from '../../lib/index.ts';

type Cloud = 'Google' | 'Azure';

/** The rules belong to the process, like the identity that they protect. */
const rules = new Set<(cloud: Cloud) => boolean>();

/** Until disposed, keeps the machine's identity at a cloud from engines, auth methods and syncs whenever the rule holds. */
export function reserveMachineIdentity(isReserved: (cloud: Cloud) => boolean): Disposable {
  rules.add(isReserved);
  return {
    [Symbol.dispose]() {
      rules.delete(isReserved);
    },
  };
}

/** @throws StrongroomError `config.invalid` */
export function requireUnreserved(cloud: Cloud): void {
  if (![...rules].some((isReserved) => isReserved(cloud))) return;
  throw new StrongroomError(
    'config.invalid',
    `Cannot use this machine's identity at ${cloud}: it opens the root key, so dual control reserves it for the seal; configure other credentials`,
  );
}
