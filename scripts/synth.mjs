// What cdktf runs: brings the bundles up to date and synthesises the stacks.
import { bringStacksUpToDate } from './bundle.mjs';

try {
  await synthesize('first').catch(async (error) => {
    if (error?.code !== 'AWS_BINDINGS_MISSING') throw error;
    await (await import('./setup/dependencies.mjs')).installAwsBindings();
    await synthesize('with-aws');
  });
} catch (error) {
  process.stderr.write(`${wordsOf(error)}\n`);
  process.exitCode = 1;
}

/** Node.js runs a module once for each URL. */
async function synthesize(attempt) {
  await bringStacksUpToDate();
  await import(`../dist/stacks.mjs?${attempt}`);
}

/** The message of an error that says what to do. For other errors the stack trace, which shows where the mistake is. */
function wordsOf(error) {
  if (error?.name === 'QuorateError') return `${error.code}: ${error.message}\n${error.fix}`;
  return error instanceof Error && error.constructor === Error ? error.message : error?.stack;
}
