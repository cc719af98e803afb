import { sharedLab } from '../support/labs/shared-lab.js';
import { keysAndCertificates } from './day-two/keys.js';
import { members } from './day-two/members.js';
import { routine } from './day-two/routine.js';
import { schedule } from './day-two/schedule.js';

const shared = sharedLab({ label: 'daytwo', variables: { QUORATE_LAB_SNAPSHOTS: '2s' } });

members(shared);
schedule(shared);
routine(shared);
// Last: the clients of the test trust only the former certificate authority.
keysAndCertificates(shared);
