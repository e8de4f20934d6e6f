import type { NodeConfigInput } from '../../../server/config/index.ts';
import { lifeTimesOf } from './life-times.ts';
import { logLevelOf } from './log-level.ts';
import { refused, type Settings } from './settings.ts';

/** Settings without an effect on a development server. */
const IDLE = ['api_addr', 'cluster_addr', 'ui', 'disable_mlock', 'disable_cache', 'cache_size'];

/**
 * Reads the settings that apply together with `-dev`. Such a server has its own storage and listener.
 * @throws StrongroomError `config.invalid`
 */
export function devSettingsOf(settings: Settings): {
  readonly config: Pick<NodeConfigInput, 'lifeTimes' | 'log'>;
  /** Notes about ignored settings, one sentence for each. */
  readonly notes: readonly string[];
} {
  const lasting = settings.kinds('storage', 'backend').find(({ kind }) => kind !== 'inmem');
  if (lasting !== undefined)
    throw refused(`with -dev, storage "${lasting.kind}" would store nothing: remove one of them`);
  const config = {
    lifeTimes: lifeTimesOf(settings),
    log: { level: logLevelOf(settings.text('log_level')) },
  };
  for (const name of IDLE) settings.text(name);
  const notes = settings.unread.map((name) => `The setting ${name} has no effect with -dev`);
  return { config, notes };
}
