export { fixedAddressesOf, hostOf } from './host-of.ts';
export { anywhere, LimitedReach, outsideReach } from './limited-reach.ts';
export { namesOwnMachine } from './names-own-machine.ts';
export { isLocalNetwork, isOutsideAddress, mayBeMetadata } from './outside-address.ts';
