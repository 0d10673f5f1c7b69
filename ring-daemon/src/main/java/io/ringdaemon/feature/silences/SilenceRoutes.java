package io.ringdaemon.feature.silences;

import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Silence;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.api.JsonBody;
import io.ringdaemon.web.health.Judge;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.FeatureRoutes;
import io.ringdaemon.web.page.Table;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/** The API and the page of the silences. Any thread. */
record SilenceRoutes(Silences silences, DaemonState state) {
  static final String PATH = "/api/v1/silences";

  private static final Duration DEFAULT = Duration.ofHours(1);
  private static final Duration MIN = Duration.ofSeconds(1);
  private static final Duration MAX = Duration.ofDays(30);
  private static final int MAX_ACTIVE = SilenceTable.MAX_ENTRIES / 2;
  private static final int MAX_CRITICAL = 100;
  private static final int MAX_TEXT = 200;

  private record SilenceJson(String code, String subject, String until, String by, String reason) {
    static SilenceJson of(Silence it) {
      return new SilenceJson(
          it.code().word(), it.subject(), it.until().toString(), it.by(), it.reason());
    }
  }

  private record Listed(List<SilenceJson> silences) {}

  /** {@code message}: what was done, and what the operator should know, in whole sentences. */
  private record Done(SilenceJson silence, String message) {}

  void addTo(Router router) {
    var page = FeatureRoutes.of(state, request -> page());
    router
        .get(Silences.SUMMARY.path(), page)
        .post(Silences.SUMMARY.path(), page.form(this::onForm))
        .get(PATH, request -> Json.response(200, listed()).now())
        .on("PUT", PATH + "/{code}", request -> answer(put(request)))
        .on(
            "DELETE",
            PATH + "/{code}",
            request ->
                answer(end(request.pathParam("code"), request.query().text("subject"), request)));
  }

  private Listed listed() {
    return new Listed(silences.active().stream().map(SilenceJson::of).toList());
  }

  private static CompletionStage<Response> answer(CompletionStage<Done> done) {
    return done.thenApply(it -> Json.response(200, it));
  }

  private CompletionStage<Done> put(Request request) {
    JsonBody body = JsonBody.read(request.body(), List.of("for", "reason"));
    return begin(
        request.pathParam("code"),
        request.query().text("subject"),
        body.duration("for", MIN, MAX).orElse(DEFAULT),
        body.text("reason").orElse(""),
        request);
  }

  private CompletionStage<String> onForm(Request request) {
    Params form = request.form();
    if (form.has("end")) {
      return end(form.text("end"), form.text("subject"), request).thenApply(Done::message);
    }
    Duration length =
        JsonBody.parseDuration(form.text("for"), MIN, MAX)
            .orElseThrow(() -> HttpProblem.invalidParameter("for", "Give a time from 1s to 720h."));
    return begin(form.text("code"), form.text("subject"), length, form.text("reason"), request)
        .thenApply(Done::message);
  }

  private CompletionStage<Done> begin(
      String word, String subject, Duration length, String reason, Request request) {
    ProblemCode code = code(word);
    if (find(code, subject).isEmpty() && silences.active().size() >= MAX_ACTIVE) {
      throw new HttpProblem(
          409,
          "There are %d silences. End some, or silence the code without a subject."
              .formatted(MAX_ACTIVE));
    }
    Snapshot now = state.snapshot();
    Instant until = silences.now().plus(length).truncatedTo(ChronoUnit.MILLIS);
    String by = Printable.text(request.actor(), MAX_TEXT, ' ');
    var named =
        new Silence(code, line("subject", subject), until, by, line("reason", reason), Set.of());
    List<Judge.Case> ofCode =
        new Judge(now, Optional.empty()).cases().stream().filter(it -> it.code() == code).toList();
    List<Judge.Case> present =
        ofCode.stream().filter(it -> named.names(code, it.subject(), now.node().name())).toList();
    Set<Integer> critical =
        present.stream()
            .filter(it -> it.note().level() == Level.ALARM)
            .map(it -> it.subject().hashCode())
            .distinct()
            .limit(MAX_CRITICAL)
            .collect(Collectors.toSet());
    List<String> sentences = new ArrayList<>();
    sentences.add("Silenced %s until %s.".formatted(name(named), When.at(until, silences.now())));
    if (present.isEmpty()) {
      sentences.add("This daemon sees no such problem now, so the silence covers only a warning.");
      List<String> others = ofCode.stream().map(Judge.Case::subject).distinct().toList();
      if (!others.isEmpty()) {
        sentences.add("It sees %s of %s.".formatted(code.word(), Wording.names(others)));
      }
    } else if (critical.size() == MAX_CRITICAL) {
      sentences.add(
          "It covers no more than %d subjects that are critical.".formatted(MAX_CRITICAL));
    }
    return write(
        new Silence(code, subject, until, by, reason, critical), String.join(" ", sentences));
  }

  private CompletionStage<Done> end(String word, String subject, Request request) {
    ProblemCode code = code(word);
    Silence silence =
        find(code, subject)
            .orElseThrow(() ->
                HttpProblem.notFound(
                    "There is no such silence. \"ring-daemon silence\" lists them with their subjects."));
    String by = Printable.text(request.actor(), MAX_TEXT, ' ');
    return write(
        new Silence(code, subject, Instant.EPOCH, by, "", Set.of()),
        "Ended the silence of %s.".formatted(name(silence)));
  }

  private CompletionStage<Done> write(Silence silence, String message) {
    return silences
        .write(silence)
        .handle((isSaved, failure) -> {
          if (failure != null) {
            throw new HttpProblem(
                503,
                "The store hasn't confirmed the change, but may have it: "
                    + Failures.message(failure));
          }
          String unsaved = isSaved ? "" : " This host can't save that, so its restart may undo it.";
          return new Done(SilenceJson.of(silence), message + unsaved);
        });
  }

  private Optional<Silence> find(ProblemCode code, String subject) {
    return silences.active().stream()
        .filter(it -> it.code() == code && it.subject().equals(subject))
        .findAny();
  }

  private static ProblemCode code(String word) {
    ProblemCode code =
        ProblemCode.named(word.toLowerCase(Locale.ROOT).replace('-', '_'))
            .orElseThrow(() ->
                HttpProblem.invalidParameter(
                    "code",
                    "No problem has the code \"%s\". The page /health and \"ring-daemon status -o json\" show the codes, such as host_down."
                        .formatted(Printable.text(word, 40, '?'))));
    if (code.isNotice()) {
      throw HttpProblem.invalidParameter(
          "code", code.word() + " is only ever a notice, so it needs no silence.");
    }
    return code;
  }

  private static String line(String field, String text) {
    if (text.length() > MAX_TEXT || !Printable.text(text, MAX_TEXT, ' ').equals(text)) {
      throw HttpProblem.invalidParameter(
          field, "The %s must be one line of at most %d characters.".formatted(field, MAX_TEXT));
    }
    return text;
  }

  private static String name(Silence silence) {
    return silence.code().word() + (silence.subject().isEmpty() ? "" : " of " + silence.subject());
  }

  private FeaturePage page() {
    List<Silence> active = silences.active();
    Table<Silence> table =
        new Table<>(
                "Silences", "To silence a problem, press its button on the health page.", active)
            .text("Problem", it -> it.code().word())
            .text("Subject", it -> it.subject().isEmpty() ? "All" : it.subject())
            .time("Ends", silences.now(), Silence::until)
            .text("By", Silence::by)
            .text("Reason", Silence::reason)
            .actions(it ->
                List.of(
                    new Table.Action(
                            "End",
                            name(it),
                            Map.of("end", it.code().word(), "subject", it.subject()))
                        .doing("After End, a problem that is still there is reported.")));
    String count = Wording.count(active.size(), "silence is", "silences are") + " in effect.";
    return new FeaturePage(
        Silences.SUMMARY,
        "A silenced problem is only a notice. It sends no message, and fires no alert.",
        List.of(Finding.banner(Level.NOTICE, "", count, "", "")),
        List.of(),
        List.of(table));
  }
}
