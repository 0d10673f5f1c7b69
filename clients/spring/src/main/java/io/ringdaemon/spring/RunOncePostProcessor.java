package io.ringdaemon.spring;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.env.Environment;
import org.springframework.util.ReflectionUtils;

/** Puts a proxy around each bean that has a method with {@link RunOnce}. */
final class RunOncePostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor {
  private static final long serialVersionUID = 1;
  private static final Log LOG = LogFactory.getLog(RunOnce.class);

  private final ObjectProvider<Daemon> daemon;
  private final Environment environment;
  private final Map<Method, ScheduledJob> jobs = new ConcurrentHashMap<>();

  RunOncePostProcessor(ObjectProvider<Daemon> daemon, Environment environment) {
    this.daemon = daemon;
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
    if (AnnotationUtils.isCandidateClass(type, RunOnce.class)) {
      ReflectionUtils.doWithMethods(
          type,
          this::job,
          method ->
              !method.isBridge() && AnnotatedElementUtils.hasAnnotation(method, RunOnce.class));
    }
    return super.postProcessAfterInitialization(bean, name);
  }

  private ScheduledJob job(Method method) {
    RunOnce once =
        Objects.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(method, RunOnce.class));
    return jobs.computeIfAbsent(method, unused -> ScheduledJob.of(method, once, environment));
  }

  private @Nullable Object runOnce(MethodInvocation call) throws Exception {
    Class<?> type = AopUtils.getTargetClass(Objects.requireNonNull(call.getThis()));
    ScheduledJob job = job(AopUtils.getMostSpecificMethod(call.getMethod(), type));
    if (!daemon.getObject().once(job.name(), job.every(), () -> proceed(call))) {
      LOG.debug("This instance didn't get the turn of " + job.name());
    }
    return null;
  }

  private static void proceed(MethodInvocation call) throws Exception {
    try {
      call.proceed();
    } catch (Throwable thrown) {
      ReflectionUtils.rethrowException(thrown);
    }
  }
}
