package lts.spring;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.util.Assert;

/**
 * The settings of the starter.
 *
 * @param gateway host:port of a gateway, or several
 * @param group Group of the worker, and of jobs that name none
 * @param namespace Prefix of all groups
 * @param access Folder of "lts token create"
 * @param timeout Time for which a call is repeated
 * @param owner Owner of the schedules. Default: "spring/" and spring.application.name
 * @param revision Revision of the schedules, which should grow with each deployment
 * @param worker Settings of the worker
 * @param keepEdits Whether a start keeps what operators have edited in the schedules, unless its declaration has changed
 * @param enabled Whether the starter connects to a scheduler. Without one, a submit throws
 */
@ConfigurationProperties("lts")
public record LtsProperties(
    List<String> gateway,
    String group,
    @DefaultValue("") String namespace,
    @DefaultValue("") String access,
    @DefaultValue("10s") @DurationUnit(ChronoUnit.SECONDS) Duration timeout,
    @DefaultValue("") String owner,
    @DefaultValue("1") long revision,
    @DefaultValue WorkerSettings worker,
    @DefaultValue("true") boolean keepEdits,
    @DefaultValue("true") boolean enabled) {

  public LtsProperties {
    Assert.notEmpty(gateway, "lts.gateway is missing; give the host:port of a gateway, such as 127.0.0.1:7400");
    Assert.hasText(group, "lts.group is missing; give the group of the application's jobs");
  }

  /**
   * The settings of the worker.
   *
   * @param enabled Whether this process runs jobs, declares schedules and receives results
   * @param slots Number of jobs at a time
   * @param grace Time that running jobs get at a shutdown, before they are interrupted
   * @param lease Time after which the jobs of a dead worker run again
   * @param tags Tags for the placement of jobs
   * @param logs Whether the lines that runners write to Logback are copied to their runs
   */
  public record WorkerSettings(
      @DefaultValue("true") boolean enabled,
      @DefaultValue("8") int slots,
      @DefaultValue("10s") @DurationUnit(ChronoUnit.SECONDS) Duration grace,
      @DefaultValue("60s") @DurationUnit(ChronoUnit.SECONDS) Duration lease,
      @DefaultValue List<String> tags,
      @DefaultValue("true") boolean logs) {}
}
