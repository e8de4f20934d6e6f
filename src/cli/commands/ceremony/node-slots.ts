import { type CeremonyEnvironment, ENGINE_HSM } from '../../../seal/ceremony/index.ts';
import { type HsmConfig, readNodeConfig } from '../../../server/config/index.ts';
import type { CliIo } from '../../io.ts';

/** Returns how a node reaches its HSMs, for commands that read the tokens directly. */
export async function tokensOfConfig(
  io: CliIo,
  file: string,
): Promise<Pick<CeremonyEnvironment, 'slots' | 'hsms'>> {
  // The server's code is loaded on demand, because it is large.
  const { slotConfigOf } = await import('../../../server/index.ts');
  const config = readNodeConfig(file);
  const prompt = (question: string) => io.askHidden(question);
  return {
    slots: config.seal.slots.map((slot) => slotConfigOf(slot, config, prompt)),
    hsms: await engineTokens(io, config.hsms),
  };
}

export async function engineTokens(
  io: CliIo,
  hsms: readonly HsmConfig[],
): Promise<CeremonyEnvironment['hsms']> {
  const { engineHsmOf } = await import('../../../server/index.ts');
  return hsms.map((hsm) => ({
    ...engineHsmOf(hsm, (question) => io.askHidden(question)),
    name: `${ENGINE_HSM}${hsm.name}`,
  }));
}
