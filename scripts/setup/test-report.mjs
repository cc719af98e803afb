// Reads vitest's JSON report. It has no dependencies, so that CI can also report a failed installation.
import { existsSync, readFileSync } from 'node:fs';

/**
 * Counts the tests of a run, and names those that failed. A run that ended badly without a failed test, as when a file
 * does not load, counts as one failure. So does a run without a report.
 *
 * @param {string} file the report
 * @param {number} exitCode of the run
 * @returns {{ passed: number, failed: number, skipped: number, failures: string }}
 */
export function summarize(file, exitCode) {
  if (!existsSync(file)) {
    return { passed: 0, failed: 1, skipped: 0, failures: `The tests exited with ${exitCode}, and wrote no report\n` };
  }
  const report = JSON.parse(readFileSync(file, 'utf8'));
  const failed = Math.max(report.numFailedTests, Number(exitCode !== 0));
  const named = report.testResults.flatMap(failuresOf).join('');
  return {
    passed: report.numPassedTests,
    failed,
    skipped: report.numPendingTests + report.numTodoTests,
    failures: failed === 0 ? '' : named || `The tests exited with ${exitCode}, but no test failed\n`,
  };
}

/** Later failures in a file usually follow from the first ones, so only two have their errors. */
function failuresOf({ name, status, message, assertionResults }) {
  const tests = assertionResults.filter((test) => test.status === 'failed');
  if (tests.length === 0) return status === 'failed' ? [`${name}\n${excerpt(message)}`] : [];
  return tests.map(
    (test, at) => `${name}: ${test.fullName}\n${at < 2 ? excerpt(test.failureMessages.join('\n')) : ''}`,
  );
}

/** The first lines of an error and its last ones, since a command prints the cause last. */
function excerpt(text) {
  return text
    .split('\n')
    .filter((line) => line.trim() && !/^ +at .*(node:|node_modules)/.test(line))
    .filter((_, at, lines) => at < 3 || at >= lines.length - 20)
    .map((line) => `    ${line.slice(0, 300)}\n`)
    .join('');
}
