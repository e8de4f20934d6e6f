import { parseDuration } from './input/durations.ts';

/** The flag `--wrap-ttl`, for commands whose response is a secret that may be meant for somebody else. */
export const wrapFlag = {
  '--wrap-ttl <duration>': {
    about: 'keep the answer in the vault for this long, and print a token for "unwrap"',
    parse: parseDuration,
  },
};
