package lts;

import lts.proto.Condition;

/** A condition for {@link JobStep#when}, on the value at a path such as "report.rows". The empty path means the whole result. */
public final class StepCondition {
  final Condition fields;

  private StepCondition(String path, Condition.Builder fields) {
    this.fields = fields.setPath(path).build();
  }

  /** The value is this text, or the number or the flag that the text spells. */
  public static StepCondition equalTo(String path, String value) {
    return new StepCondition(path, Condition.newBuilder().setEquals(value));
  }

  public static StepCondition above(String path, double bound) {
    return new StepCondition(path, Condition.newBuilder().setAbove(bound));
  }

  public static StepCondition below(String path, double bound) {
    return new StepCondition(path, Condition.newBuilder().setBelow(bound));
  }
}
