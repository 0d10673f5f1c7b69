package io.ringdaemon.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopConfigException;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Puts a proxy around each bean that has a method with {@link RunOnce}. */
final class RunOncePostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor {
  private static final long serialVersionUID = 1;

  private record Owner(String bean, Method method) {
    @Override
    public String toString() {
      return "%s of the bean \"%s\"".formatted(ScheduledJob.where(method), bean);
    }
  }

  private final ObjectProvider<JobCalls> calls;
  private final ConfigurableListableBeanFactory beans;
  private final Environment environment;
  private final Map<Method, ScheduledJob> jobs = new ConcurrentHashMap<>();
  private final Map<String, Owner> ownersByName = new ConcurrentHashMap<>();

  RunOncePostProcessor(
      ObjectProvider<JobCalls> calls,
      ConfigurableListableBeanFactory beans,
      Environment environment) {
    this.calls = calls;
    this.beans = beans;
    this.environment = environment;
    advisor =
        new DefaultPointcutAdvisor(
            new AnnotationMatchingPointcut(null, RunOnce.class, true),
            (MethodInterceptor) this::runOnce);
    setProxyTargetClass(true);
    // The turn surrounds a transaction, so a commit that fails is a run that fails.
    setBeforeExistingAdvisors(true);
    // Before the processors of @Scheduled, which must call the proxy, and of @Async, which must
    // move the whole turn to the other thread.
    setOrder(LOWEST_PRECEDENCE - 1);
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    Class<?> type = AopProxyUtils.ultimateTargetClass(bean);
    List<Method> methods = new ArrayList<>();
    if (AnnotationUtils.isCandidateClass(type, RunOnce.class)) {
      ReflectionUtils.doWithMethods(
          type,
          methods::add,
          method ->
              !method.isBridge() && AnnotatedElementUtils.hasAnnotation(method, RunOnce.class));
    }
    for (Method method : methods) {
      job(method);
      if (!(bean instanceof AopInfrastructureBean)) { // such as the proxy of a scoped bean
        claimName(new Owner(name, AopUtils.getMostSpecificMethod(method, type)));
      }
      if (isLifecycleCallback(method, type, name)) {
        throw new SetupException(
            ScheduledJob.where(method)
                + " can't intercept this method, because Spring calls it without the bean's proxy.",
            "Move the work to a method with @Scheduled or @EventListener(ApplicationReadyEvent.class).");
      }
    }
    Object proxy;
    try {
      proxy = super.postProcessAfterInitialization(bean, name);
    } catch (AopConfigException e) {
      throw new SetupException(
          "@RunOnce needs a proxy of %s, but Spring can't extend that class."
              .formatted(type.getName()),
          "Use a class that is neither final, sealed nor a record, with a constructor that isn't private.",
          e);
    }
    methods.forEach(method -> checkIntercepted(method, type, proxy));
    return proxy;
  }

  /** Beans of one class may share a method that only other code calls. */
  private void claimName(Owner owner) {
    String name = job(owner.method()).name();
    Owner first = ownersByName.computeIfAbsent(name, _ -> owner);
    boolean scheduled =
        AnnotatedElementUtils.hasAnnotation(owner.method(), Scheduled.class)
            || AnnotatedElementUtils.hasAnnotation(owner.method(), Schedules.class);
    if (!first.method().equals(owner.method()) || (scheduled && !first.equals(owner))) {
      throw new SetupException(
          "%s and %s have the same name \"%s\", so one would take the other's turns."
              .formatted(first, owner, name),
          "Give each its own name. If they do the same work, keep one method, and call it through its bean.");
    }
  }

  private boolean isLifecycleCallback(Method method, Class<?> type, String bean) {
    if (beans.containsBeanDefinition(bean)) {
      BeanDefinition definition = beans.getMergedBeanDefinition(bean);
      if (method.getName().equals(definition.getInitMethodName())
          || method.getName().equals(definition.getDestroyMethodName())) {
        return true;
      }
    }
    return AnnotatedElementUtils.isAnnotated(method, "jakarta.annotation.PostConstruct")
        || AnnotatedElementUtils.isAnnotated(method, "jakarta.annotation.PreDestroy")
        || Stream.of(InitializingBean.class, DisposableBean.class)
            .anyMatch(it -> it.isAssignableFrom(type) && ClassUtils.hasMethod(it, method));
  }

  /** Spring calls a method that the proxy doesn't override all the same, and without the turn. */
  private static void checkIntercepted(Method method, Class<?> type, Object proxy) {
    if (!AopUtils.isAopProxy(proxy)) {
      throw new SetupException(
          "%s has no effect, because Spring makes no proxy of %s."
              .formatted(ScheduledJob.where(method), type.getName()),
          "Move the method to an ordinary bean.");
    }
    Class<?> owner = method.getDeclaringClass();
    boolean samePackage =
        owner.getPackageName().equals(proxy.getClass().getPackageName())
            && Objects.equals(owner.getClassLoader(), proxy.getClass().getClassLoader());
    if (!samePackage && (method.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) == 0) {
      throw new SetupException(
          "%s can't intercept this method: it is package-private, and the proxy of %s has another package or class loader."
              .formatted(ScheduledJob.where(method), type.getName()),
          "Make the method protected or public.");
    }
  }

  private ScheduledJob job(Method method) {
    RunOnce once =
        Objects.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(method, RunOnce.class));
    return jobs.computeIfAbsent(method, _ -> ScheduledJob.of(method, once, environment));
  }

  private @Nullable Object runOnce(MethodInvocation call) throws Exception {
    Class<?> type = AopUtils.getTargetClass(Objects.requireNonNull(call.getThis()));
    calls.getObject().call(job(AopUtils.getMostSpecificMethod(call.getMethod(), type)), call);
    return null;
  }
}
