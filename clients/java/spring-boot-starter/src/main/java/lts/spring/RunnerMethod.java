package lts.spring;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import lts.DoNotRetry;
import lts.EndedRun;
import lts.JobContext;
import lts.Runner;
import lts.StarterAccess;
import lts.Worker;
import org.springframework.aop.support.AopUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The method of a runner or a handler. Each attempt looks its bean up, so that proxies, scopes and lazy beans work. */
final class RunnerMethod {
  final String type;
  final String taskId;
  final boolean takesShards;
  /** Null without a schedule. */
  final LtsSchedule schedule;

  private final ApplicationContext context;
  private final boolean isDurable;
  private final boolean isHandler;
  private final String beanName;
  private final Method method;
  private final List<Type> parameters;
  private final List<String> removed;
  /** The declared result, or the value of its future. */
  private final Type resultType;

  RunnerMethod(ApplicationContext context, String beanName, Class<?> beanClass, Method method) {
    this(context, beanName, beanClass, method, null);
  }

  /**
   * Makes a runner, or a handler.
   *
   * @param handled for a handler: a runner of the type that it handles. Otherwise null
   */
  RunnerMethod(ApplicationContext context, String beanName, Class<?> beanClass, Method method, RunnerMethod handled) {
    this.context = context;
    this.beanName = beanName;
    this.method = method;
    isHandler = handled != null;
    parameters = Stream.of(method.getGenericParameterTypes()).map(each -> GenericTypeResolver.resolveType(each, beanClass)).toList();
    if (handled == null) {
      var runner = AnnotatedElementUtils.findMergedAnnotation(method, LtsRunner.class);
      refuseIf(runner == null, "has @LtsSchedule, but lacks @LtsRunner");
      refuseIf(parameters.contains(EndedRun.class), "takes an EndedRun, which only @LtsOnFailure and @LtsOnCancel get");
      schedule = AnnotatedElementUtils.findMergedAnnotation(method, LtsSchedule.class);
      type = context.getEnvironment().resolveRequiredPlaceholders(runner.value());
      taskId = context.getEnvironment().resolveRequiredPlaceholders(runner.taskId());
      isDurable = runner.durable();
      takesShards = runner.shards()
          || schedule != null && (schedule.shards() > 0 || schedule.shardParameters().length > 0 || schedule.broadcast());
      removed = runner.partialPayload() ? List.of("*") : List.of(runner.removed());
    } else {
      schedule = null;
      type = handled.type;
      taskId = "";
      isDurable = false;
      takesShards = false;
      removed = handled.removed;
    }
    var returned = GenericTypeResolver.resolveType(method.getGenericReturnType(), beanClass);
    if (!returnsFuture()) resultType = returned;
    else resultType = returned instanceof ParameterizedType future ? future.getActualTypeArguments()[0] : Object.class;
    checkSignature(beanClass);
  }

  Runner runnerIn(Worker worker) {
    if (!isDurable) return this::run;
    var durable = StarterAccess.durable(worker, this::run);
    return job -> {
      // A refused payload must leave no failure in the journal.
      argumentsOf(job);
      return durable.run(job);
    };
  }

  /** Throws if the method cannot run the jobs of a type. {@code place} names its bean or constant. */
  void requireFit(StarterAccess.TypeFacts facts, String place) {
    for (var parameter : parameters) {
      if (parameter == JobContext.class || parameter == EndedRun.class) continue;
      refuseIf(!canRead(parameter, facts.payload()),
          "takes a " + parameter.getTypeName() + ", but " + place + " has the payload " + facts.payload().getTypeName());
    }
    if (isHandler) return;
    var isAnyResult = facts.result() == Void.class || resultType == Object.class;
    refuseIf(!isAnyResult && !boxed(facts.result()).isAssignableFrom(boxed(resultType)),
        "returns " + resultType.getTypeName() + ", but " + place + " has the result " + facts.result().getTypeName());
    refuseIf(facts.options().hasSharding() && !takesShards,
        "would do the whole work in each shard of " + place + "; use job.shardIndex(), and set shards = true");
  }

  private boolean canRead(Type parameter, Class<?> payload) {
    if (payload == Void.class) return parameter == String.class || parameter == Void.class;
    return payload == Object.class || removed.contains("*") || ClassUtils.isAssignable(boxed(parameter).toClass(), payload);
  }

  private static ResolvableType boxed(Type type) {
    return ResolvableType.forType(type instanceof Class<?> raw && raw != void.class ? ClassUtils.resolvePrimitiveIfNecessary(raw) : type);
  }

  private Object[] argumentsOf(JobContext job) {
    return parameters.stream().map(each -> StarterAccess.argument(job, each, removed)).toArray();
  }

  private Object run(JobContext job) throws Exception {
    if (job.shardCount() > 1 && !takesShards)
      throw new DoNotRetry(this + " would do the whole work in each shard; use job.shardIndex(), and set shards = true");
    var arguments = argumentsOf(job);
    StarterAccess.declareResult(job, resultType);
    var bean = context.getBean(beanName);
    var invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
    ReflectionUtils.makeAccessible(invocable);
    try {
      return invocable.invoke(bean, arguments);
    } catch (InvocationTargetException error) {
      if (error.getCause() instanceof Error fatal) throw fatal;
      throw error.getCause() instanceof Exception cause ? cause : error;
    }
  }

  @Override
  public String toString() {
    return "the method " + method.getName() + " of the bean " + beanName;
  }

  private boolean returnsFuture() {
    return Future.class.isAssignableFrom(method.getReturnType()) || CompletionStage.class.isAssignableFrom(method.getReturnType());
  }

  private void checkSignature(Class<?> beanClass) {
    var result = method.getReturnType();
    var isFuture = returnsFuture();
    var isReactive = Flow.Publisher.class.isAssignableFrom(result) || KotlinDetector.isSuspendingFunction(method)
        || ReactiveAdapterRegistry.getSharedInstance().getAdapter(result) != null;
    refuseIf(isReactive && !isFuture, "is reactive, so its work would never run; block, or return a CompletableFuture");
    var isAsync = AnnotatedElementUtils.hasAnnotation(method, Async.class) || AnnotatedElementUtils.hasAnnotation(beanClass, Async.class);
    refuseIf(isAsync && !isFuture, "has @Async, so it would succeed before its work; remove that, or return a CompletableFuture");
    refuseIf(Modifier.isPrivate(method.getModifiers()), "is private, so no proxy can call it");
    var payloads = parameters.stream().filter(each -> each != JobContext.class && each != EndedRun.class);
    refuseIf(payloads.count() > 1, "may take only one payload and a JobContext");
  }

  private void refuseIf(boolean isWrong, String problem) {
    if (isWrong) throw new IllegalStateException(this + " " + problem);
  }
}
