import type { MethodDefinition } from '@grpc/proto-loader';
import type { ProtoGrpcType as AdminProto } from './generated/admin_service.ts';
import type { ProtoGrpcType as AlertProto } from './generated/alert_service.ts';
import type { ProtoGrpcType as CatalogProto } from './generated/catalog_service.ts';
import type { ProtoGrpcType as ClusterProto } from './generated/cluster_service.ts';
import type { ProtoGrpcType as FailStoreProto } from './generated/fail_store_service.ts';
import type { ProtoGrpcType as FeedbackProto } from './generated/feedback_service.ts';
import type { ProtoGrpcType as JobProto } from './generated/job_service.ts';
import type { ProtoGrpcType as ProtocolProto } from './generated/protocol_service.ts';
import type { ProtoGrpcType as ScheduleProto } from './generated/schedule_service.ts';
import type { ProtoGrpcType as StatisticsProto } from './generated/statistics_service.ts';
import type { ProtoGrpcType as TaskProto } from './generated/task_service.ts';
import type { ProtoGrpcType as UserProto } from './generated/user_service.ts';
import type { ProtoGrpcType as WorkerProto } from './generated/worker_service.ts';

/*
 * The methods of the contract as types, by names such as 'AdminService/ListQueues'.
 */

/** The clients and service definitions of the contract. */
export type Contract = (AdminProto &
  AlertProto &
  CatalogProto &
  ClusterProto &
  FailStoreProto &
  FeedbackProto &
  JobProto &
  ProtocolProto &
  ScheduleProto &
  StatisticsProto &
  TaskProto &
  UserProto &
  WorkerProto)['lts']['v1'];

/** The name of a service of the contract. */
export type ServiceName = {
  [Name in keyof Contract]: Contract[Name] extends { service: object } ? Name : never;
}[keyof Contract];

/** The names of the methods of a service. */
export type MethodsOf<Service extends ServiceName> = keyof {
  [Name in keyof Contract[Service]['service'] as string extends Name ? never : Name]: true;
} &
  string;

/** The name of a method. */
export type MethodName = { [Service in ServiceName]: `${Service}/${MethodsOf<Service>}` }[ServiceName];

type Member<Of, Name> = Name extends keyof Of ? Of[Name] : never;

/** The name of a method with one request and one response. */
export type UnaryName = {
  [Name in MethodName]: Name extends `${infer Service extends ServiceName}/${infer Method}`
    ? Member<InstanceType<Contract[Service]>, Method> extends (...args: never) => { pipe: unknown }
      ? never
      : Name
    : never;
}[MethodName];

type Messages<Name extends MethodName> = Name extends `${infer Service extends ServiceName}/${infer Method}`
  ? Member<Contract[Service]['service'], Method> extends MethodDefinition<
      infer Req,
      infer Res,
      infer ReqOut,
      infer ResOut
    >
    ? { request: Req; received: ReqOut; reply: Res; response: ResOut }
    : never
  : never;

/** A request as a caller writes it. */
export type RequestOf<Name extends MethodName> = Messages<Name>['request'];
/** A request as a server reads it, with all fields. */
export type ReceivedOf<Name extends MethodName> = Messages<Name>['received'];
/** A response as a server writes it. */
export type ReplyOf<Name extends MethodName> = Messages<Name>['reply'];
/** A response as a caller reads it, with all fields. */
export type ResponseOf<Name extends MethodName> = Messages<Name>['response'];

/** The path of a method on the wire. */
export function pathOf(name: MethodName): string {
  return `/lts.v1.${name}`;
}
