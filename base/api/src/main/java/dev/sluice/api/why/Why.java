package dev.sluice.api.why;

import dev.sluice.api.event.Event;
import dev.sluice.api.status.FloatingReport;
import dev.sluice.api.status.FloatingState;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Symptom;
import dev.sluice.api.status.StatusReport.SyncGroup;
import dev.sluice.api.status.TrackerKind;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.api.status.VrrpReport.Decision;
import dev.sluice.api.status.VrrpReport.Tracker;
import io.avaje.jsonb.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The master of an instance, and the reason: the present state, in the order in which the state
 * machine weighs them, the one that decided marked; and the chain of its decisions, as it took note
 * of them itself.
 *
 * @param master null: unknown
 * @param verdict the answer in one sentence
 * @param chain from the strongest term to the weakest
 * @param decisions what the machine decided, the oldest first; the last one holds
 * @param history the last changes of state, the newest first
 * @param signs that clients of its addresses are not served
 * @param earlier its changes of state before this daemon started, the newest first; null: an older
 *     daemon does not keep them
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record Why(
    String instance,
    InstanceState state,
    String since,
    @Nullable String master,
    String verdict,
    List<Term> chain,
    List<Decision> decisions,
    List<VrrpReport.Transition> history,
    List<Symptom> signs,
    @Nullable List<Event> earlier)
    implements WhyAnswer {
  /** Without earlier events. */
  public Why(
      String instance,
      InstanceState state,
      String since,
      @Nullable String master,
      String verdict,
      List<Term> chain,
      List<Decision> decisions,
      List<VrrpReport.Transition> history,
      List<Symptom> signs) {
    this(instance, state, since, master, verdict, chain, decisions, history, signs, null);
  }

  /** The same after these events. */
  public Why after(List<Event> events) {
    return new Why(
        instance, state, since, master, verdict, chain, decisions, history, signs, events);
  }

  /**
   * A term of the decision.
   *
   * @param name {@code fault}, {@code start}, {@code switchover}, {@code priority}, {@code
   *     election}, {@code preempt}, {@code preempt_delay}, {@code sync_group}, {@code timer},
   *     {@code copies}
   * @param decides whether the state follows from this one
   * @param remedy null: there is none
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Term(String name, boolean decides, String text, @Nullable String remedy) {
    /** Without a remedy. */
    public Term(String name, boolean decides, String text) {
      this(name, decides, text, null);
    }
  }

  /** The explanation of an instance of a report. */
  public static Why of(StatusReport report, VrrpReport i) {
    return of(i, report.vrrp(), report.syncGroups(), report.signs());
  }

  /**
   * The explanation of an instance.
   *
   * @param all instances
   * @param signs that clients are not served, of whatever address
   */
  public static Why of(
      VrrpReport i, List<VrrpReport> all, List<SyncGroup> groups, List<Symptom> signs) {
    var chain = new Chain(i, all, groups);
    return new Why(
        i.name(),
        i.state(),
        i.since(),
        i.master(),
        chain.verdict(),
        List.copyOf(chain.terms),
        i.decisions(),
        i.history(),
        signs.stream().filter(s -> i.vips().contains(String.valueOf(s.vip()))).toList());
  }

  /** The same, with what providers say of the instance's floating addresses among these. */
  public Why with(List<FloatingReport> floating) {
    List<Term> terms = new ArrayList<>(chain);
    var answer = new StringBuilder(verdict);
    for (FloatingReport one : floating) {
      if (one.instance().equals(instance)) {
        String held = one.address() + " " + one.holderText();
        terms.add(
            new Term(
                "floating_address",
                false,
                one.checkedAt() == null
                    ? held
                    : "%s since %s, as %s said at %s"
                        .formatted(held, one.since(), one.provider(), one.checkedAt())));
        one.troubles().forEach(text -> terms.add(new Term("floating_address", false, text)));
        if (one.state() == FloatingState.MOVING) {
          answer.append("; but the provider has not confirmed the move of ").append(one.address());
        }
      }
    }
    return new Why(
        instance, state, since, master, answer.toString(), terms, decisions, history, signs);
  }

  /** Puts the terms together; the first that decides is the verdict. */
  private static final class Chain {
    private final VrrpReport i;
    private final List<VrrpReport> all;
    private final List<SyncGroup> groups;
    private final List<Term> terms = new ArrayList<>();

    Chain(VrrpReport i, List<VrrpReport> all, List<SyncGroup> groups) {
      this.i = i;
      this.all = all;
      this.groups = groups;
      faults();
      bfdThatDoesNotRun();
      switchover();
      priority();
      switch (i.state()) {
        case MASTER -> election();
        case BACKUP -> {
          election();
          preempt();
        }
        default -> {}
      }
      group();
      timer();
      copies();
      otherGroup();
    }

    private void copies() {
      VrrpReport.AdvertCopies copies = i.copies();
      if (copies == null) {
        return;
      }
      List<String> facts = new ArrayList<>();
      if (copies.unavailable() != null) {
        facts.add(
            "no copies of adverts are exchanged, so a firewall that drops VRRP would cause a second master: "
                + copies.unavailable());
      }
      if (!copies.answering().isEmpty()) {
        facts.add(
            "adverts are also exchanged with %s on UDP port %d"
                .formatted(String.join(", ", copies.answering()), copies.port()));
      }
      if (copies.unavailable() == null && !copies.silent().isEmpty()) {
        facts.add(
            "no answer from %s on UDP port %d (down, filtered, another key or an older version)"
                .formatted(String.join(", ", copies.silent()), copies.port()));
      }
      if (!copies.onlyFrom().isEmpty()) {
        facts.add("only the copies arrive from " + String.join(", ", copies.onlyFrom()));
      }
      add("copies", false, String.join("; ", facts));
    }

    private void otherGroup() {
      long dropped = i.counters().getOrDefault("other_group", 0L);
      if (dropped > 0) {
        add(
            "id",
            false,
            "another group uses virtual_router_id "
                + i.vrid()
                + ", too: "
                + dropped
                + " adverts with none of our addresses were dropped");
      }
    }

    private void add(String name, boolean decides, String text) {
      terms.add(new Term(name, decides, text));
    }

    private void faults() {
      boolean start = i.state() == InstanceState.INIT;
      for (String fault : i.faults()) {
        // A BACKUP that waits for its plane may be one for a better reason.
        boolean decides = i.state() != InstanceState.BACKUP || i.master() == null;
        add(start ? "start" : "fault", decides, fault + evidence(fault));
      }
      if (i.faults().isEmpty()) {
        if (start) {
          add("start", true, "it has not started yet: the startup delay is running");
        } else {
          add("fault", false, "none");
        }
      }
    }

    /** The evidence about the BFD session or the plane that a fault names. */
    private String evidence(String fault) {
      for (Tracker t : i.trackers()) {
        if (t.kind() == TrackerKind.BFD && fault.equals("BFD session " + t.name() + " is down")) {
          return ": " + t.evidence();
        }
        if (t.kind() == TrackerKind.PLANE
            && fault.equals("the forwarding plane does not serve its addresses")) {
          return ": " + t.evidence();
        }
      }
      return "";
    }

    private void bfdThatDoesNotRun() {
      for (Tracker t : i.trackers()) {
        if (t.kind() == TrackerKind.BFD && t.isUnknown() && !t.evidence().isEmpty()) {
          String what = t.name().equals("fast_failover") ? "" : "session ";
          add("bfd", false, what + t.name() + " changes nothing: " + t.evidence());
        }
      }
    }

    private void switchover() {
      if (i.standsBackSince() != null) {
        add(
            "switchover",
            false,
            "it has been drained since "
                + i.standsBackSince()
                + " after a switchover or drain, and does not preempt; to end that: 'sluice"
                + " switchover "
                + i.name()
                + " --back', or 'sluice undrain director' for all instances; after 'drain machine',"
                + " use 'sluice undrain machine' instead");
      }
    }

    private void priority() {
      var text = new StringBuilder();
      text.append(i.effectivePriority()).append(" = ").append(String.join(" ", i.priorityTerms()));
      for (Tracker t : i.trackers()) {
        String evidence = t.evidence().isEmpty() ? "" : ": " + t.evidence();
        if (t.term() == 0 && t.weight() > 0 && t.isDown()) {
          text.append(" (+%d is missing, as %s fails%s)".formatted(t.weight(), t.name(), evidence));
        } else if (t.term() != 0 && !evidence.isEmpty()) {
          text.append(" (").append(t.name()).append(evidence).append(')');
        }
      }
      if (i.effectivePriority() == 255) {
        text.append(", as address owner: trackers do not change it");
      }
      add("priority", false, text.toString());
    }

    /** The machine's own last word. */
    private void election() {
      if (i.decisions().isEmpty()) {
        add("election", true, "no election has taken place yet");
        return;
      }
      Decision last = i.decisions().getLast();
      add(
          "election",
          true,
          last.text()
              + (last.other() == null
                      || last.otherPriority() == 0
                      || last.text().contains("(priority ")
                  ? ""
                  : " (" + last.otherPriority() + " against our " + last.priority() + ")")
              + (last.priority() == i.effectivePriority()
                  ? ""
                  : "; our priority is now " + i.effectivePriority()));
    }

    private void preempt() {
      add(
          "preempt",
          false,
          i.preempt() ? "on" : "off: a running master is not preempted (nopreempt)");
      Long delay = i.preemptDelayMs();
      if (delay != null && delay > 0) {
        add("preempt_delay", false, seconds(delay) + " are left before we take over");
      }
    }

    private void group() {
      SyncGroup group =
          groups.stream().filter(g -> g.name().equals(i.group())).findFirst().orElse(null);
      if (group == null) {
        return;
      }
      List<String> others = new ArrayList<>();
      for (VrrpReport other : all) {
        if (group.members().contains(other.name()) && !other.name().equals(i.name())) {
          others.add(other.name() + " " + other.state().word());
        }
      }
      add(
          "sync_group",
          i.waitsForGroup(),
          group.name()
              + " is "
              + group.state().word()
              + (others.isEmpty() ? "" : ": " + String.join(", ", others))
              + (i.waitsForGroup()
                  ? "; our timer has expired, and we are waiting for the other members"
                  : ""));
    }

    private void timer() {
      Long left = i.timerMs();
      if (left != null) {
        add(
            "timer",
            false,
            (i.state() == InstanceState.MASTER ? "next advert in " : "Master_Down_Timer ends in ")
                + seconds(left));
      }
    }

    private static String seconds(long millis) {
      return String.format(Locale.ROOT, "%.3f s", millis / 1000.0);
    }

    String verdict() {
      String head =
          switch (i.state()) {
            case MASTER -> "we are MASTER: ";
            case BACKUP ->
                (i.master() == null ? "no MASTER is known" : i.master() + " is MASTER") + ": ";
            default -> "we are in " + i.state().word() + " and cannot be MASTER: ";
          };
      // A group that holds us back decides after the election, which we had won.
      Term decisive = null;
      for (Term term : terms) {
        if (term.decides() && (decisive == null || term.name().equals("sync_group"))) {
          decisive = term;
        }
      }
      return head + (decisive == null ? "no election has taken place yet" : decisive.text());
    }
  }
}
