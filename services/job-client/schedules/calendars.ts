import { checkedEntry } from '../../../shared/catalog/entries.ts';
import { kindNamed } from '../../../shared/catalog/kinds.ts';
import type { Calendar } from '../../../shared/grpc/generated/lts/v1/Calendar.ts';
import type { PreviewCalendarResponse__Output } from '../../../shared/grpc/generated/lts/v1/PreviewCalendarResponse.ts';
import type { PutCatalogEntryResponse__Output } from '../../../shared/grpc/generated/lts/v1/PutCatalogEntryResponse.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../../../shared/grpc/methods.ts';
import { calendarInNamespace } from '../../../shared/namespace/groups.ts';
import { inNamespace } from '../../../shared/namespace/names.ts';
import { type CallDeps, callOwner } from '../discover/call-owner.ts';

/** A calendar with its name, as in a file for `lts apply`. */
export interface NewCalendar extends Omit<Calendar, 'local'> {
  /** The name that jobs give in `calendar.name`. */
  name: string;
}

/**
 * Manages calendars. A client with a namespace changes only those of its namespace. All methods throw LtsError:
 * INVALID_ARGUMENT, NOT_FOUND, NOT_PERMITTED, NO_TRACKER, DEADLINE_PASSED.
 */
export class Calendars {
  readonly #deps: CallDeps;
  readonly #timeoutMs: number;
  readonly #requireOpen: () => void;

  constructor(deps: CallDeps, timeoutMs: number, requireOpen: () => void) {
    this.#deps = deps;
    this.#timeoutMs = timeoutMs;
    this.#requireOpen = requireOpen;
  }

  /** Creates or replaces a calendar. `warnings` names the days and schedules that change. */
  async put(calendar: NewCalendar): Promise<PutCatalogEntryResponse__Output> {
    const { name: given, ...fields } = { ...calendar };
    const checked = { name: given, value: checkedEntry(kindNamed('calendar'), given, fields) };
    const { name, value } = calendarInNamespace(this.#deps.namespace ?? '', checked);
    const request = { name, value: { calendar: value } };
    return this.#call('CatalogService/PutCatalogEntry', request);
  }

  /** Returns the days of a month, such as 2026-10, with their open hours. */
  async month(name: string, month: string): Promise<PreviewCalendarResponse__Output> {
    return this.#call('ScheduleService/PreviewCalendar', { name, month });
  }

  /** Deletes a calendar. Throws NOT_CHANGEABLE while it is in use. */
  async delete(name: string): Promise<void> {
    await this.#call('CatalogService/DeleteCatalogEntry', {
      kind: 'calendar',
      name: inNamespace(this.#deps.namespace ?? '', name),
    });
  }

  #call<Name extends UnaryName>(name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name>> {
    this.#requireOpen();
    return callOwner(this.#deps, name, request, this.#timeoutMs);
  }
}
