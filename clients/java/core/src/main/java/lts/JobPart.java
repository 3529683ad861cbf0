package lts;

import org.jspecify.annotations.Nullable;

/** A part for {@link JobContext#runPart} or {@link JobContext#runParts}, from {@link JobType#part}. */
public final class JobPart<R extends @Nullable Object> {
  final NewJob<R> job;
  private final String name;

  JobPart(String name, NewJob<R> job) {
    if (!JobChecks.isName(name)) throw new IllegalArgumentException(JobChecks.nameRefusal("a part", name));
    this.name = name;
    this.job = job;
  }

  public String name() {
    return name;
  }

  @Override
  public String toString() {
    return "JobPart[name=" + name + ", type=" + job.fields().getType() + "]";
  }
}
