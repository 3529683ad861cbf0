package lts;

/** A part for {@link JobContext#runPart} or {@link JobContext#runParts}, from {@link JobType#part}. */
public final class JobPart {
  final NewJob job;
  private final String name;

  JobPart(String name, NewJob job) {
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
