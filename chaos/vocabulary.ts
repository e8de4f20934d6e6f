import { checkers } from './checkers/catalogue.ts';
import { environments } from './environments/catalogue.ts';
import { faultNamed, faults } from './faults/catalogue.ts';
import type { Vocabulary } from './scenario/vocabulary.ts';
import { workloads } from './workloads/catalogue.ts';

/** All words that a scenario may use, from the four catalogues. */
export const vocabulary: Vocabulary = {
  faults,
  workloads,
  checkers,
  impossible(name, parameters, environment) {
    const capabilities = environments[environment]?.capabilities;
    // An environment that this build lacks is rejected when a run requests it.
    if (capabilities === undefined) return undefined;
    const lacking = faultNamed(name)
      .needs(parameters)
      .filter((one) => !capabilities.has(one));
    if (lacking.length === 0) return undefined;
    return `the ground "${environment}" cannot do ${name}: it lacks ${lacking.join(', ')}; leave it out of "grounds"`;
  },
};
