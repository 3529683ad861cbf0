package lts.spring;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import lts.Client;
import lts.Runner;
import lts.StarterAccess;
import lts.Worker;
import lts.proto.TypeRules;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.Assert;
import org.springframework.util.ReflectionUtils;

/** The runner methods of an application. They are found by the types of its beans, without creating any. */
final class RunnerTable {
  /** Methods by their type, and then by their task id, which may be empty. */
  private final Map<String, Map<String, RunnerMethod>> byType = new TreeMap<>();
  final JobTypes types;
  private final Map<String, TypeRules> rules = new HashMap<>();
  /** The methods of handlers, each with what it announces. */
  private final List<Map.Entry<TypeRules, RunnerMethod>> handlers = new ArrayList<>();

  private record BeanMethod(String beanName, Class<?> beanClass, Method method) {}

  RunnerTable(ConfigurableApplicationContext context, Client client, String group) {
    var runnerClasses = new LinkedHashSet<Class<?>>();
    var found = new ArrayList<BeanMethod>();
    var beans = context.getBeanFactory();
    for (var name : beans.getBeanNamesForType(Object.class)) {
      if (ScopedProxyUtils.isScopedTarget(name)) continue;
      var scoped = ScopedProxyUtils.getTargetBeanName(name);
      var beanClass = AutoProxyUtils.determineTargetClass(beans, beans.containsBean(scoped) ? scoped : name);
      // Spring's own beans are many, and their methods may name classes that are absent.
      if (beanClass == null || beanClass.getName().startsWith("org.springframework.")) continue;
      for (var method : annotatedMethods(beanClass)) {
        found.add(new BeanMethod(name, beanClass, method));
        if (isRunner(method)) add(new RunnerMethod(context, name, beanClass, method));
        runnerClasses.add(beanClass);
      }
    }
    for (var each : found) addHandlers(context, each);
    types = new JobTypes(context, client, group, runnerClasses);
    for (var type : byType.keySet()) rules.put(type, types.rulesOf(type));
    methods().forEach(types::requireFit);
    handlers.forEach(handler -> types.requireFit(handler.getValue()));
    types.refuseOtherCase(byType.keySet());
  }

  List<RunnerMethod> methods() {
    return byType.values().stream().flatMap(byTask -> byTask.values().stream()).toList();
  }

  void addTo(Worker worker) {
    if (methods().stream().anyMatch(method -> method.takesShards)) worker.shards();
    var runners = new HashMap<RunnerMethod, Runner>();
    for (var method : methods()) runners.put(method, method.runnerIn(worker));
    byType.forEach((type, byTask) -> StarterAccess.addRunner(worker, rules.get(type), job -> {
      var fields = job.task().getJob();
      var taskId = fields.hasShard() ? fields.getRootRun().getTaskId() : fields.getTaskId();
      var method = byTask.getOrDefault(taskId, byTask.get(""));
      Assert.state(method != null, () -> "no @LtsRunner of the type " + type + " takes the task " + taskId);
      return runners.get(method).run(job);
    }));
    for (var each : handlers) StarterAccess.addHandler(worker, each.getKey(), each.getValue().runnerIn(worker));
  }

  private void addHandlers(ConfigurableApplicationContext context, BeanMethod found) {
    var onFailure = AnnotatedElementUtils.findMergedAnnotation(found.method, LtsOnFailure.class);
    if (onFailure != null) {
      Assert.state(onFailure.undoes().length <= 1, () -> found.method + " has several values for undoes; give true or false");
      var announced = TypeRules.newBuilder().setType(onFailure.value()).setOnFailure(true);
      for (var undoes : onFailure.undoes()) announced.setOnFailureUndoes(undoes);
      addHandler(context, found, announced);
    }
    var onCancel = AnnotatedElementUtils.findMergedAnnotation(found.method, LtsOnCancel.class);
    if (onCancel != null) addHandler(context, found, TypeRules.newBuilder().setType(onCancel.value()).setOnCancel(true));
  }

  private void addHandler(ConfigurableApplicationContext context, BeanMethod found, TypeRules.Builder announced) {
    var type = context.getEnvironment().resolveRequiredPlaceholders(announced.getType());
    Assert.state(byType.containsKey(type), () -> found.method + " handles the type " + type + ", which has no @LtsRunner");
    var runner = byType.get(type).values().iterator().next();
    var method = new RunnerMethod(context, found.beanName, found.beanClass, found.method, runner);
    handlers.add(Map.entry(announced.setType(type).build(), method));
  }

  private static boolean isRunner(Method method) {
    return AnnotatedElementUtils.hasAnnotation(method, LtsRunner.class) || AnnotatedElementUtils.hasAnnotation(method, LtsSchedule.class);
  }

  private void add(RunnerMethod method) {
    var other = byType.computeIfAbsent(method.type, type -> new TreeMap<>()).put(method.taskId, method);
    Assert.state(other == null, () -> method + " and " + other + " both run the type " + method.type);
  }

  private static Set<Method> annotatedMethods(Class<?> beanClass) {
    ReflectionUtils.MethodFilter isAnnotated = method ->
        Stream.of(LtsRunner.class, LtsSchedule.class, LtsOnFailure.class, LtsOnCancel.class)
            .anyMatch(annotation -> AnnotatedElementUtils.hasAnnotation(method, annotation));
    try {
      return MethodIntrospector.selectMethods(beanClass, isAnnotated);
    } catch (IllegalStateException absentClass) {
      LoggerFactory.getLogger("lts").warn("{} is not searched for runners: {}", beanClass, absentClass.getMessage());
      return Set.of();
    }
  }
}
