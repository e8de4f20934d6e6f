import { type CeremonyEnvironment, ENGINE_HSM } from '../../../seal/ceremony/index.ts';
import {
  type HsmConfig,
  hasOnlyHsms,
  readHsmsConfig,
  readNodeConfig,
} from '../../../server/config/index.ts';
import type { CliIo } from '../../io.ts';

/** Like `tokensOfConfig`, but it also accepts the file of a machine without a node. */
export async function tokensOfMachine(io: CliIo, file: string): ReturnType<typeof tokensOfConfig> {
  if (!hasOnlyHsms(file)) return await tokensOfConfig(io, file);
  return { slots: [], hsms: await engineTokens(io, readHsmsConfig(file)) };
}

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
