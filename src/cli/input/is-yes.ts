/** Whether the answer to a question is "y" or "yes". No answer, as without a terminal, is not. */
export function isYes(answer: string | undefined): boolean {
  return /^\s*y(?:es)?\s*$/i.test(answer ?? '');
}
