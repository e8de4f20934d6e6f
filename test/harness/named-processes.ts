// A signal for the process id 0 goes to the whole process group. So a test that hasn't found its process would end the
// test run, without a report. With this, only that test fails.

const kill = process.kill.bind(process);
Object.assign(process, {
  kill(pid: number, signal?: string | number) {
    if (pid === 0) throw new Error('Cannot send a signal: the test has not found its process');
    return kill(pid, signal);
  },
});
