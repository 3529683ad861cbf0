package lts.spring;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import lts.Client;
import lts.JobType;
import lts.StarterAccess;
import lts.proto.Job;
import lts.proto.TypeRules;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.type.classreading.SimpleMetadataReaderFactory;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the {@link JobType} that belongs to an {@link LtsRunner}: a bean, or else a static field in the packages of the application or
 * of its runners. Types of other groups do not count.
 */
final class JobTypes {
  /** Each class file with a field of the type has this text. */
  private static final String DESCRIPTOR = JobType.class.descriptorString();

  private record Found(String place, JobType<?, ?> type, StarterAccess.TypeFacts facts) {
    Job options() {
      return facts.options().toBuilder().clearNodeGroup().clearType().build();
    }

    TypeRules rules() {
      return facts.rules();
    }

    TypeRules withoutKey() {
      return rules().toBuilder().clearHasKey().build();
    }
  }

  private final Client client;
  private final String group;
  private final List<Found> beans = new ArrayList<>();
  private final List<Found> constants = new ArrayList<>();

  JobTypes(ConfigurableApplicationContext context, Client client, String group, Collection<Class<?>> runnerClasses) {
    this.client = client;
    this.group = group;
    if (runnerClasses.isEmpty()) return;
    context.getBeansOfType(JobType.class).forEach((name, type) -> add(beans, "the bean " + name, type));
    var holders = new LinkedHashSet<>(runnerClasses);
    for (var name : packagesOf(context, runnerClasses)) holders.addAll(holdersIn(context, name));
    for (var holder : holders) ReflectionUtils.doWithFields(holder, this::addConstant, JobTypes::isConstant);
  }

  /** Returns the rules and limits of a type. Throws IllegalStateException if its definitions differ in them. */
  TypeRules rulesOf(String type) {
    var none = TypeRules.newBuilder().setType(type).build();
    var ofBeans = named(beans, type);
    // A constant without any rule only names the type.
    var found = !ofBeans.isEmpty() ? ofBeans : named(constants, type).stream().filter(each -> !each.rules().equals(none)).toList();
    if (found.isEmpty()) return none;
    var first = found.getFirst();
    var advice = ofBeans.isEmpty() ? "declare the one that its @LtsRunner follows as a @Bean" : "keep only one of them a bean";
    for (var other : found)
      Assert.state(other.withoutKey().equals(first.withoutKey()),
          () -> first.place + " and " + other.place + " give the type " + type + " different rules or limits; " + advice);
    return first.rules().toBuilder().setHasKey(found.stream().allMatch(each -> each.rules().getHasKey())).build();
  }

  /** Throws IllegalStateException if a definition of the method's type has a payload, a result or shards that it does not take. */
  void requireFit(RunnerMethod method) {
    definitionsOf(method.type).forEach(each -> method.requireFit(each.facts, each.place));
  }

  /** Throws IllegalStateException if a type lacks a runner only because of the case of its name. Its jobs would wait for ever. */
  void refuseOtherCase(Set<String> runnerTypes) {
    for (var each : Stream.concat(beans.stream(), constants.stream()).toList()) {
      var name = each.type.name();
      for (var runner : runnerTypes)
        Assert.state(!runner.equalsIgnoreCase(name) || runnerTypes.contains(name) || !definitionsOf(runner).isEmpty(),
            () -> each.place + " names the type " + name + ", but its @LtsRunner names " + runner);
    }
  }

  /** Returns the options that a type gives to a schedule with this payload. Of several definitions, it takes those that they share. */
  Job optionsOf(String type, String payload) {
    var all = definitionsOf(type).stream().map(each -> optionsOf(each, payload)).filter(each -> each.getSerializedSize() > 0).toList();
    var shared = Job.newBuilder();
    if (all.isEmpty()) return shared.build();
    all.getFirst().getAllFields().forEach((field, value) -> {
      if (all.stream().allMatch(other -> value.equals(other.getAllFields().get(field)))) shared.setField(field, value);
    });
    // The scheduler applies the rules of the type by itself, and the options for duplicates belong to single jobs.
    return shared.clearMaxRetryTimes().clearRetryPolicy().clearExecutionTimeout().clearOnWorkerLoss().clearMaxLost()
        .clearReplaceOnExist().clearIgnoreOnExist().clearMaxDebounce().build();
  }

  private Job optionsOf(Found found, String payload) {
    var options = found.options();
    return StarterAccess.computedKey(found.type, client, payload).map(key -> options.toBuilder().setLimitKey(key).build()).orElse(options);
  }

  private List<Found> definitionsOf(String type) {
    var ofBeans = named(beans, type);
    return ofBeans.isEmpty() ? named(constants, type) : ofBeans;
  }

  private static List<Found> named(List<Found> all, String type) {
    return all.stream().filter(each -> each.rules().getType().equals(type)).toList();
  }

  private void addConstant(Field field) throws IllegalAccessException {
    ReflectionUtils.makeAccessible(field);
    if (field.get(null) instanceof JobType<?, ?> type) add(constants, field.getDeclaringClass().getName() + "." + field.getName(), type);
  }

  private void add(List<Found> list, String place, JobType<?, ?> type) {
    StarterAccess.factsOf(type, client, group).ifPresent(facts -> list.add(new Found(place, type, facts)));
  }

  private static boolean isConstant(Field field) {
    return field.getType() == JobType.class && Modifier.isStatic(field.getModifiers());
  }

  /** Leaves out the unnamed package, below which is the whole class path, and each package that lies within another. */
  private static Set<String> packagesOf(ConfigurableApplicationContext context, Collection<Class<?>> runnerClasses) {
    var names = new TreeSet<>(runnerClasses.stream().map(Class::getPackageName).toList());
    if (AutoConfigurationPackages.has(context)) names.addAll(AutoConfigurationPackages.get(context));
    names.remove("");
    for (var outer : List.copyOf(names)) names.removeIf(name -> name.startsWith(outer + "."));
    return names;
  }

  /** Loads only the classes that mention the type, and initializes none. */
  private static List<Class<?>> holdersIn(ConfigurableApplicationContext context, String packageName) {
    var holders = new ArrayList<Class<?>>();
    var readers = new SimpleMetadataReaderFactory(context);
    try {
      for (var file : context.getResources("classpath*:" + packageName.replace('.', '/') + "/**/*.class")) {
        if (!file.getContentAsString(StandardCharsets.ISO_8859_1).contains(DESCRIPTOR)) continue;
        var name = readers.getMetadataReader(file).getClassMetadata().getClassName();
        holders.add(ClassUtils.resolveClassName(name, context.getClassLoader()));
      }
    } catch (IOException error) {
      throw new UncheckedIOException("the package " + packageName + " cannot be searched for job types", error);
    }
    return holders;
  }
}
