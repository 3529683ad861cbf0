/** The workflow components, which components/on-demand.tsx loads when a page first needs one. */
export { DefinedWorkflow } from './defined-workflow.tsx';
export { RunSteps } from './run-steps.tsx';
