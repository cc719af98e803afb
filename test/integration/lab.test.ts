import { describe } from 'vitest';
import { sharedLab } from '../support/labs/shared-lab.js';
import { firstDeploy } from './lab/deploy.js';
import { repair } from './lab/repair.js';
import { restore } from './lab/restore.js';

const shared = sharedLab({ label: 'lab' });

describe('deploy', () => firstDeploy(shared));
describe('repair', () => repair(shared));
describe('restore', () => restore(shared));
