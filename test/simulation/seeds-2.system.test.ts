import { greenSeeds } from './green-seeds.ts';

greenSeeds(1);
