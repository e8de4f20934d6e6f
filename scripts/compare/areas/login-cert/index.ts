import { defineArea } from '../../search/index.ts';
import { deliberate } from './deliberate.ts';
import { game } from './play.ts';

export const area = defineArea({ ...game, deliberate });
