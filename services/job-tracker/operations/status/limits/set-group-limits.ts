import type { SetGroupLimitsRequest__Output } from '../../../../../shared/grpc/generated/lts/v1/SetGroupLimitsRequest.ts';
import type { SetGroupLimitsResponse } from '../../../../../shared/grpc/generated/lts/v1/SetGroupLimitsResponse.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import type { WorkerDirectory } from '../../../core/dispatch/worker-directory.ts';
import type { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import { declaredLimitsOf, pauseEndOf, toLimitChange } from '../../../core/reads/limit-views.ts';
import type { LimitSetting } from '../limit-setting.ts';

interface GroupLimitDeps {
  limits: LimitSetting;
  groups: OwnedGroups;
  directory: WorkerDirectory;
  clock: Pick<Clock, 'now'>;
}

/** Serves SetGroupLimits. */
export async function setGroupLimits(
  { limits: setting, groups, directory, clock }: GroupLimitDeps,
  request: SetGroupLimitsRequest__Output,
): Promise<SetGroupLimitsResponse> {
  const { node_group: name } = request;
  const change = toLimitChange(request, clock.now());
  const limits = await setting.set(name, change, request.expected_limits);
  const workers = directory.ofGroup(name);
  const isUnknown = (type: string): boolean => workers.all.size > 0 && workers.able(type, undefined).length === 0;
  const unknown = Object.keys(limits.types ?? {}).find((type) => change.types?.has(type) && isUnknown(type));
  return {
    limits,
    ...pauseEndOf(groups.groups.get(name)),
    ...declaredLimitsOf(workers),
    ...(unknown !== undefined && {
      warning: `no connected worker of group ${name} runs the type ${unknown}; check its name`,
    }),
  };
}
