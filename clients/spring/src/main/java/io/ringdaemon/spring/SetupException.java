package io.ringdaemon.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** The application can't start. The message has the cause and the next step. */
final class SetupException extends IllegalStateException {
  private static final long serialVersionUID = 1;

  private final String problem;
  private final String action;

  SetupException(String problem, String action) {
    this(problem, action, null);
  }

  SetupException(String problem, String action, @Nullable Throwable cause) {
    super(problem + System.lineSeparator() + action, cause);
    this.problem = problem;
    this.action = action;
  }

  /** Makes Spring Boot print both in place of a stack trace. */
  static final class Analyzer extends AbstractFailureAnalyzer<SetupException> {
    @Override
    protected FailureAnalysis analyze(Throwable root, SetupException cause) {
      return new FailureAnalysis(cause.problem, cause.action, cause);
    }
  }
}
