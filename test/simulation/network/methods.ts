import { contract, methodNamed, rawContract } from '../../../shared/grpc/contract.ts';
import type { UnaryName } from '../../../shared/grpc/methods.ts';
import type { Method } from '../../../shared/grpc/server-end.ts';

/** The methods that the simulated processes call. Their messages are encoded as on the wire. */
export const methods = {
  work: rawContract.WorkerService.service.Work as unknown as Method,
  watchFeedback: contract.FeedbackService.service.WatchFeedback as unknown as Method,
  submitJobs: rawContract.JobService.service.SubmitJobs as unknown as Method,
  submitStream: rawContract.JobService.service.SubmitStream as unknown as Method,
  cancelJob: rawContract.JobService.service.CancelJob as unknown as Method,
  getInstance: contract.AdminService.service.GetInstance as unknown as Method,
  listInstances: contract.AdminService.service.ListInstances as unknown as Method,
  listNodes: contract.AdminService.service.ListNodes as unknown as Method,
  suspendSchedule: contract.ScheduleService.service.SuspendSchedule as unknown as Method,
  resumeSchedule: contract.ScheduleService.service.ResumeSchedule as unknown as Method,
  deleteSchedule: contract.ScheduleService.service.DeleteSchedule as unknown as Method,
  triggerSchedule: contract.ScheduleService.service.TriggerSchedule as unknown as Method,
};

/** A unary method by its name, with submitted jobs as their bytes. */
export function unaryMethod(name: UnaryName): Method {
  const method = methodNamed(name, name.startsWith('JobService/') ? rawContract : contract);
  // Trackers write the jobs of tasks as bytes, and workers that poll read them decoded.
  const { responseSerialize } = name === 'TaskService/TakeTasks' ? methodNamed(name, rawContract) : method;
  return { ...method, responseSerialize } as unknown as Method;
}
