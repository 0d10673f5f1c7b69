package io.ringdaemon.daemon.mutations;

import io.ringdaemon.gossip.sim.Mutation;
import java.util.List;

/** Faults that the seeds of whole daemons must find. */
final class WholeMutations {
  private static final String DAEMON = "ring-daemon/src/main/java/io/ringdaemon/";
  private static final String WEB = "ring-web/src/main/java/io/ringdaemon/web/";
  private static final String ELECTION = "ring-core/src/main/java/io/ringdaemon/election/";
  private static final String WORK = "ring-work/src/main/java/io/ringdaemon/";
  private static final String NEW_VOTER = "whole.AfterRestTest#allTablesReachANewVoterAtOnce";
  private static final String STORIES = "whole.StoriesTest#";
  private static final String LIVES = "whole.HostLivesTest#";
  private static final String PROVEN = "whole.ProvenDrainTest#";
  private static final String MAINTENANCE = "whole.MaintenanceTest#";
  private static final String MESSAGES = "whole.TrueMessagesTest#";
  private static final String BLACKOUTS = "whole.SimRefereeTest#whatWasConfirmedSurvivesBlackouts";
  private static final String FAULTS = "whole.SimRefereeTest#eachOfTheseFaultsIsSurvivedFiveTimes";

  static final List<Mutation> ALL =
      List.of(
          new Mutation(
              "lead: a host with a full disk offers to stand in",
              ELECTION + "StandInRule.java",
              "if (hasPassed && canStandIn.getAsBoolean())",
              "if (isNeeded)",
              STORIES + "aLeaderThatCannotCallStaysBesideAFullDisk"),
          new Mutation(
              "lead: a host gives way without an offer",
              ELECTION + "StandInRule.java",
              "isOneWay && hasOffer(ring)",
              "isOneWay",
              STORIES + "aLeaderThatCannotCallStaysBesideAFullDisk"),
          new Mutation(
              "lead: a wrong clock is never tolerated",
              ELECTION + "StandInRule.java",
              "return clockWrongSince != null &&",
              "return false &&",
              STORIES + "aHostWithAWrongClockLeadsIfNoOtherCan"),
          new Mutation(
              "lead: each stall ends it",
              ELECTION + "Candidacy.java",
              "(!leads || eligibility.hasStandIn(view))",
              "true",
              STORIES + "hostsThatStallInTurnDoNotPassTheLeadAround"),
          new Mutation(
              "lead: hosts that stall replace each other",
              ELECTION + "Eligibility.java",
              "&& !canStandIn(own, view)",
              "&& false",
              STORIES + "aCaretakerDoesNotReplaceALeaderThatStalls"),
          new Mutation(
              "lead: each abstention delays the last resort",
              ELECTION + "Abstentions.java",
              "known.waitsSince >=",
              "known.arrived >=",
              "election.CandidacyTest#aNodeThatNeverRunsForASecondLeadsIfNoOtherCan"),
          new Mutation(
              "lead: nobody calls a host that has restarted",
              "ring-gossip/src/main/java/io/ringdaemon/gossip/mesh/peers/Rejoin.java",
              "now - lastCalls < CALL_INTERVAL.minusMillis(500).toNanos()",
              "true",
              STORIES + "aRestartBehindAFirewallMakesNoSecondLeader"),
          new Mutation(
              "hosts: a call for an earlier host is taken",
              "ring-gossip/src/main/java/io/ringdaemon/gossip/mesh/peers/HostIdentities.java",
              "expected == own",
              "true",
              LIVES + "anotherClustersHostAtAPeersAddressStaysApart"),
          new Mutation(
              "hosts: an empty first host hangs up",
              "ring-gossip/src/main/java/io/ringdaemon/gossip/mesh/peers/HostIdentities.java",
              "|| hasNoCluster",
              "",
              LIVES + "anEmptyHostWithoutSeedsIsTakenIn"),
          new Mutation(
              "disk: a file isn't synced",
              DAEMON + "daemon/disk/AtomicFile.java",
              "out.force(true);",
              "",
              BLACKOUTS),
          new Mutation(
              "disk: its folder isn't synced",
              DAEMON + "daemon/disk/AtomicFile.java",
              "names.force(true);",
              "",
              BLACKOUTS),
          new Mutation(
              "disk: a table's log isn't synced",
              DAEMON + "daemon/disk/DiskFiles.java",
              "out.force(false);",
              "",
              BLACKOUTS),
          new Mutation(
              "disk: a new data directory isn't synced",
              DAEMON + "daemon/disk/DataDir.java",
              "AtomicFile.syncFolder(parent);",
              "",
              "whole.PowerLossTest#aReplacedFileHasItsOldOrItsNewContentAndTheNewOneOnceItIsConfirmed"),
          new Mutation(
              "pools: the answer doubles the lease",
              DAEMON + "feature/workers/WorkerApi.java",
              "new LeaseJson( result.getVersion(), result.getLease(),",
              "new LeaseJson(result.getVersion(), 2 * result.getLease(),",
              FAULTS),
          new Mutation(
              "drain: a reboot undoes it",
              DAEMON + "feature/drain/DrainState.java",
              "return text.isEmpty() ?",
              "return true ?",
              FAULTS),
          new Mutation(
              "drain: a drained host can take work",
              DAEMON + "feature/drain/Outlook.java",
              ".forEach(hosts::remove));",
              ".forEach(any -> {}));",
              PROVEN + "aDrainedHostIsNoPlace"),
          new Mutation(
              "drain: failing workers count as room",
              DAEMON + "feature/workers/PoolWork.java",
              "if (keepsFailing(worker, failedSince)) {",
              "if (false) {",
              PROVEN + "workersThatFailEndTheDrainAndThenCountAsNoRoom"),
          new Mutation(
              "drain: an item is proven before its worker has given up",
              DAEMON + "feature/drain/MovedWork.java",
              "? ITEM_STARTED : STARTED",
              "? STARTED : STARTED",
              PROVEN + "workersThatFailEndTheDrainAndThenCountAsNoRoom"),
          new Mutation(
              "drain: a service needn't pass its check",
              DAEMON + "feature/drain/MovedWork.java",
              "serves.test(work, part.run.host())",
              "true",
              PROVEN + "aDrainWaitsForTheFirstCheckOfASlowService"),
          new Mutation(
              "drain: a doomed one waits for a cron job",
              DAEMON + "feature/drain/DrainWatch.java",
              "hasLasted || !moved.stranded().isEmpty() ?",
              "false ?",
              PROVEN + "aDrainThatWaitsForACronJobEndsWhenItsWorkHasLostItsPlace"),
          new Mutation(
              "drain: a page tests the disks",
              DAEMON + "feature/drain/HostReports.java",
              "askAll(Depth.PAGE)",
              "askAll(Depth.CHECK)",
              PROVEN + "thePageSaysWhatIsUnknownAndWritesToNoDisk"),
          new Mutation(
              "drain: partitions don't count",
              DAEMON + "feature/drain/Outlook.java",
              "all.addAll(partitions(now));",
              "",
              MAINTENANCE + "theOnlyOwnerOfAPartitionIsNeeded"),
          new Mutation(
              "drain: one witness is enough",
              DAEMON + "feature/drain/Maintenance.java",
              ".count() >= needed",
              ".count() >= 1",
              MAINTENANCE + "itIsNotGrantedUntilAllWitnessesHaveSavedIt"),
          new Mutation(
              "drain: a failing check doesn't delay the next host",
              DAEMON + "feature/drain/HostReturn.java",
              "it.health().healthy() || it.health().down()",
              "true",
              MAINTENANCE + "theNextHostWaitsUntilTheLastHasBeenHealthyForAMinute"),
          new Mutation(
              "drain: a repeat undoes the first",
              DAEMON + "feature/drain/DrainCommand.java",
              "if (isRepeat) { return; }",
              "",
              "feature.drain.DrainCommandTest#aRepeatThatFailsLeavesTheFirstDrainAsItWas"),
          new Mutation(
              "problems: no hook is called",
              DAEMON + "daemon/hooks/ProblemHooks.java",
              "if (hasHooks && round.isDone()",
              "if (false && round.isDone()",
              FAULTS),
          new Mutation(
              "problems: a repair and a removal are swapped",
              DAEMON + "daemon/hooks/EndReason.java",
              "hasWork(subject) ? REMOVED : REPAIRED",
              "hasWork(subject) ? REPAIRED : REMOVED",
              MESSAGES + "onlyAJobThatHasSucceededIsRepaired"),
          new Mutation(
              "problems: a host that is away shows no problem",
              DAEMON + "daemon/hooks/HiddenProblems.java",
              "!Collections.disjoint(gone.hosts(), away)",
              "false",
              MESSAGES + "aDrainIsNotResolvedByAMaintenanceOrARestartOfItsReporter"),
          new Mutation(
              "rest: nothing wakes the keeper of jobs",
              WORK + "job/JobKeeper.java",
              "timer.wake();",
              "",
              NEW_VOTER),
          new Mutation(
              "rest: nothing wakes the keeper of pools",
              WORK + "pool/PoolKeeper.java",
              "timer.wake();",
              "",
              NEW_VOTER),
          new Mutation(
              "rest: nothing wakes the table of strong locks",
              WORK + "lock/internal/StrongTable.java",
              "timers.forEach(KeeperTimer::wake);",
              "",
              NEW_VOTER),
          new Mutation(
              "rest: nothing wakes the keeper of locks",
              WORK + "lock/LockKeeper.java",
              "timer.wake();",
              "",
              "whole.AfterRestTest#theFirstSessionEndsInTime"),
          new Mutation(
              "routes: a follower answers /leader with 200",
              WEB + "api/LeaderApi.java",
              "status.selfLeads() ? 200 : 503",
              "200",
              FAULTS));

  private WholeMutations() {}
}
