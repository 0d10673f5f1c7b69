package io.ringdaemon.daemon.config;

import java.util.List;

/** The hooks that the leader runs when the state of a job changes. */
public record JobsConfig(
    List<HookConfig> onFailure, List<HookConfig> onOverdue, List<HookConfig> onRecovery)
    implements FeatureConfig {
  static final List<String> OPTIONS = List.of("on_failure", "on_overdue", "on_recovery");

  public JobsConfig {
    onFailure = HookConfig.limited("on_failure", onFailure);
    onOverdue = HookConfig.limited("on_overdue", onOverdue);
    onRecovery = HookConfig.limited("on_recovery", onRecovery);
  }

  /** The hooks of one of the options. */
  public List<HookConfig> hooks(String option) {
    return List.of(onFailure, onOverdue, onRecovery).get(OPTIONS.indexOf(option));
  }

  @Override
  public boolean enabled() {
    return OPTIONS.stream().anyMatch(option -> !hooks(option).isEmpty());
  }

  @Override
  public void check(DaemonConfig whole, List<String> problems) {
    for (String option : OPTIONS) {
      ConfigCheck.addMissing("jobs." + option, hooks(option), HookConfig::command, problems);
    }
  }
}
