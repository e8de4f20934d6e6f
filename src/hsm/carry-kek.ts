import { hex, type SecretBytes, StrongroomError, utf8Text } from '../lib/index.ts';
import { HsmProcess } from './hsm-process.ts';
import type { PinSource } from './pin-source.ts';
import { SupervisedToken } from './supervised-token.ts';
import type { KekInfo, TokenAddress } from './token.ts';
import { defaultDeadlines, type TokenOptions } from './token-options.ts';

interface Login {
  readonly address: TokenAddress;
  readonly pin: PinSource;
}

/**
 * Creates a key in one token and copies it to another, for nodes with separate HSMs. It is exported under a public key
 * that the security officer of the first token has marked as trusted. After that, it cannot leave either token.
 *
 * @param label the label in both tokens. It must be unused.
 * @throws StrongroomError `hsm.*`, after both tokens were cleaned up.
 */
export async function carryKek(
  label: string,
  from: Login & { readonly officerPin: SecretBytes },
  to: Login,
  options: TokenOptions,
): Promise<KekInfo> {
  await using source = new SupervisedToken(from.address, from.pin, options);
  await using target = new SupervisedToken(to.address, to.pin, options);
  await source.open();
  await target.open();
  for (const token of [source, target]) await requireFree(token, label);
  const carrier = `strongroom/carrier/${hex(options.random.bytes(8))}`;
  try {
    const parts = await target.makeCarrier(carrier);
    await trustCarrier(from, carrier, parts, options);
    const wrapped = await source.sendKek(label, carrier, parts);
    const received = await target.receiveKek(label, carrier, wrapped);
    const sent = await source.findKek(label, 'aes-gcm');
    if ((sent?.canary === undefined) !== (received.canary === undefined)) {
      throw new StrongroomError(
        'hsm.policy-violation',
        `Cannot share key "${label}": only one of the two tokens chooses its own GCM IVs; give each its own slot`,
      );
    }
    // Fingerprints differ each time if a token chooses the IV, so the source has to open the target's canary.
    await source.proveKek(received);
    return received;
  } catch (error) {
    for (const token of [source, target]) await token.destroyKek(label).catch(() => undefined);
    throw error;
  } finally {
    for (const token of [source, target]) await token.destroyKek(carrier).catch(() => undefined);
  }
}

/** Checks that the label is unused, because the clean-up after a failure deletes all objects with this label. */
async function requireFree(token: SupervisedToken, label: string): Promise<void> {
  const { objects } = await token.inventory();
  if (!objects.some((object) => object.label === label)) return;
  throw new StrongroomError(
    'hsm.key-exists',
    `Token "${token.info.label}" already has a key "${label}": keys are never overwritten`,
  );
}

type Carrier = Awaited<ReturnType<SupervisedToken['makeCarrier']>>;

/** Has the security officer trust the transport key, in a separate HSM process, because a process has one login. */
async function trustCarrier(
  { address, officerPin }: Pick<Login, 'address'> & { readonly officerPin: SecretBytes },
  label: string,
  carrier: Carrier,
  { clock }: TokenOptions,
): Promise<void> {
  const { environment = {}, passEnvironment, ...location } = address;
  const { openMs, loginMs } = { ...defaultDeadlines, ...address.deadlines };
  const child = new HsmProcess(clock, address.label, environment, passEnvironment);
  try {
    await child.call('open', [location], openMs);
    const pin = utf8Text(officerPin.reveal());
    await child.call('trustCarrier', [pin, label, carrier], loginMs);
  } finally {
    child.kill();
  }
}
