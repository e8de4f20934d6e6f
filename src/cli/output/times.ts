export { durationText, exactDurationText, timeText } from '../../lib/index.ts';
