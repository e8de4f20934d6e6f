import { isIP } from 'node:net';
import { Networks } from '../../lib/index.ts';

/** Clouds serve a machine's credentials on its link, and at a few other addresses. */
const metadata = new Networks([
  '169.254.0.0/16',
  '100.100.100.200',
  'fe80::/10',
  'fd00:ec2::/32',
  'fd20:ce::254',
]);
/** Addresses of this machine, and reserved ranges. */
const here = new Networks(['0.0.0.0/8', '127.0.0.0/8', '224.0.0.0/3', '::/127', 'ff00::/8']);

/** Whether a person without rights on this machine may choose this IP address. The path of a socket is none. */
export function isOutsideAddress(address: string): boolean {
  return isIP(address) !== 0 && !here.has(address) && !metadata.has(address);
}

export function mayBeMetadata(address: string): boolean {
  return metadata.has(address);
}

/** Whether a whole network lies on this machine or in a reserved range. */
export function isLocalNetwork(network: string): boolean {
  return here.covers(network);
}
