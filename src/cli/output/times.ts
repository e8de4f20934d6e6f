export { durationText, timeText } from '../../lib/index.ts';
