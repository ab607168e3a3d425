package dev.sluice.snmp;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.snmp.agentx.AgentAddress;
import dev.sluice.snmp.agentx.AgentLink;
import dev.sluice.snmp.agentx.Session;
import dev.sluice.snmp.mib.Answers;
import dev.sluice.snmp.mib.Mibs;
import dev.sluice.snmp.mib.Names;
import dev.sluice.snmp.mib.Notifications;
import dev.sluice.snmp.mib.ServicePages;
import dev.sluice.snmp.mib.State;
import dev.sluice.snmp.subject.News;
import dev.sluice.snmp.subject.Subject;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Shows the daemon to the SNMP agent of this machine, as the keywords {@code enable_snmp_*} ask for
 * it. Without them it does nothing.
 */
public final class Snmp implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Snmp.class.getName());

  private final Subject subject;
  private GlobalDefs.@Nullable Snmp settings;
  private @Nullable AgentLink link;
  private @Nullable Moments moments;

  /** Nothing is shown before {@link #apply}. */
  public Snmp(Subject subject) {
    this.subject = subject;
  }

  /** Shows this; returns before the agent knows. */
  public synchronized void apply(GlobalDefs.Snmp wanted) {
    if (wanted.equals(settings)) {
      return;
    }
    settings = wanted;
    AgentLink before = link;
    link = null;
    if (before != null) {
      before.end();
    }
    if (wanted.any()) {
      begin(wanted, before);
    }
  }

  private void begin(GlobalDefs.Snmp wanted, @Nullable AgentLink before) {
    Mibs mibs = Mibs.of(wanted);
    var now = new Moments(subject);
    moments = now;
    var answers = new Answers(mibs.objects(), now::now);
    try {
      link =
          new AgentLink(
              AgentAddress.of(wanted.socket()),
              before,
              () -> new Session(Names.KEEPALIVED, mibs.subtrees(), answers::to));
    } catch (IOException e) {
      LOG.log(System.Logger.Level.ERROR, "no SNMP: " + e.getMessage());
    }
  }

  /** Whether news are wanted at all. */
  public synchronized boolean notifies() {
    return link != null && settings != null && settings.traps();
  }

  /** Notifies of news, if the configuration wants that; returns at once. */
  public synchronized void tell(News news) {
    AgentLink to = link;
    Moments now = moments;
    GlobalDefs.Snmp wanted = settings;
    if (to != null && now != null && wanted != null && wanted.traps()) {
      long toldNanos = System.nanoTime();
      // Thousands of servers may fail together with an instance.
      boolean ofServers = news instanceof News.Real || news instanceof News.Quorum;
      to.notify(() -> Notifications.of(news, now.after(toldNanos)), !ofServers);
    }
  }

  /** Keeps a state for the many questions of a walk; used on one thread. */
  private static final class Moments {
    private static final long LIFE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Subject subject;
    private final ServicePages services;
    private @Nullable State last;
    private long sinceNanos;

    Moments(Subject subject) {
      this.subject = subject;
      this.services = new ServicePages(subject, System::nanoTime);
    }

    /** A state that is not older than this; one serves all notifications that have waited. */
    State after(long nanos) {
      if (sinceNanos - nanos <= 0) {
        last = null;
      }
      services.forgetBefore(nanos);
      return now();
    }

    State now() {
      State known = last;
      long now = System.nanoTime();
      if (known == null || known.outdated() || now - sinceNanos > LIFE_NANOS) {
        known = new State(subject.situation(), services);
        last = known;
        sinceNanos = now;
      }
      return known;
    }
  }

  /** Leaves the agent; waits for that a little. */
  @Override
  public synchronized void close() {
    AgentLink open = link;
    if (open != null) {
      open.close();
    }
  }
}
