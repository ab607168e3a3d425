package dev.sluice.api.request;

import dev.sluice.api.config.Candidate;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.rollout.Revision;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.api.trace.WhichQuestion;
import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Request} as one line on the control socket; {@link dev.sluice.api.input.RequestReader}
 * reads it.
 *
 * @param verb {@code status}, {@code why}, {@code overview}, {@code history}, {@code text}, {@code
 *     metrics}, {@code exporter-metrics}, {@code ipvs-table}, {@code ipvs-templates}, {@code
 *     ipvs-connections}, {@code ipvs-change}, {@code change-services}, {@code trace}, {@code
 *     which}, {@code events}, {@code switchover}, {@code director}, {@code reload}, {@code diff},
 *     {@code apply}, {@code rollback}, {@code restore}, {@code stop}
 * @param network the namespace that the daemon must be in, by the kernel's word; null: any
 * @param name of {@code status}: the services to answer with, as {@link Request.Status} has it; of
 *     {@code why}: the object's; of {@code history}: the service's
 * @param words of {@code text}: the command's line; else null
 * @param service of {@code ipvs-table} and {@code ipvs-templates}: the only one wanted; null: all
 * @param changes of {@code ipvs-change}; else null
 * @param trace of {@code trace}; else null
 * @param force of {@code reload} and {@code apply}
 * @param events of {@code events}; null: those to come
 * @param services of {@code change-services}; else null
 * @param switchover of {@code switchover}; else null
 * @param kind of {@code why}: the object's; else null
 * @param candidate of {@code apply} and {@code diff}; null: the daemon's own file
 * @param seconds of {@code apply}; else null
 * @param which of {@code which}; else null
 * @param director of {@code director}; else null
 * @param since of {@code overview}; null: all services
 * @param servers of {@code wait}; else null
 * @param probes of {@code probe-vips}; else null
 * @param dryRun of a {@link Request.Guardable} command; else null. Releases up to b0b6032a ignore
 *     it, and run the command
 * @param generation that such a command expects; null: any. Those releases ignore it, too
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record RequestLine(
    String verb,
    @Nullable String network,
    @Nullable String name,
    @Nullable List<String> words,
    @Nullable IpvsKey service,
    @Nullable List<IpvsChange> changes,
    @Nullable TraceQuestion trace,
    boolean force,
    @Nullable EventQuestion events,
    @Nullable ServiceChanges services,
    @Nullable SwitchoverOrder switchover,
    @Nullable String kind,
    @Nullable Candidate candidate,
    @Nullable Integer seconds,
    @Nullable WhichQuestion which,
    @Nullable DirectorOrder director,
    @Nullable Long since,
    @Nullable ServerWait servers,
    @Nullable List<VipProbe> probes,
    @Nullable Boolean dryRun,
    @Nullable Long generation) {

  /** How a request is written, to a daemon in this network namespace; null: in any. */
  public static RequestLine of(Request request, @Nullable String network) {
    var line = new Draft();
    fill(line, request);
    return new RequestLine(
        request.verb(),
        network,
        line.name,
        line.words,
        line.service,
        line.changes,
        line.trace,
        line.force,
        line.events,
        line.services,
        line.switchover,
        line.kind,
        line.candidate,
        line.seconds,
        line.which,
        line.director,
        line.since,
        line.servers,
        line.probes,
        line.dryRun,
        line.generation);
  }

  private static void fill(Draft line, Request request) {
    switch (request) {
      case Request.Status(String name) -> line.name = name;
      case Request.Why(String kind, String name) -> {
        line.kind = kind;
        line.name = name;
      }
      case Request.History(String service) -> line.name = service;
      case Request.ShowConfiguration(String search) -> line.name = search;
      case Request.Text(List<String> command) -> line.words = command;
      case Request.Services(IpvsKey only, boolean _) -> line.service = only;
      case Request.Change(List<IpvsChange> changes) -> line.changes = changes;
      case Request.ChangeServices(ServiceChanges changes) -> line.services = changes;
      case Request.Trace(TraceQuestion question) -> line.trace = question;
      case Request.Which(WhichQuestion question) -> line.which = question;
      case Request.Events(EventQuestion question) -> line.events = question;
      case Request.Wait(ServerWait question) -> line.servers = question;
      case Request.ProbeVips(List<VipProbe> probes) -> line.probes = probes;
      case Request.Switchover(SwitchoverOrder order) -> line.switchover = order;
      case Request.Director(DirectorOrder order) -> line.director = order;
      case Request.Site(String name, DirectorOrder order) -> {
        line.name = name;
        line.director = order;
      }
      case Request.Revise(Revision rollout) -> line.name = rollout == null ? null : rollout.line();
      case Request.Reload(boolean force) -> line.force = force;
      case Request.Diff(Candidate candidate) -> line.candidate = candidate;
      case Request.Preview(Candidate candidate, boolean force) -> {
        line.candidate = candidate;
        line.force = force;
      }
      case Request.Apply apply -> {
        line.candidate = apply.candidate();
        line.seconds = apply.seconds();
        line.force = apply.force();
      }
      case Request.Overview(Long since) -> line.since = since;
      case Request.Guarded guarded -> {
        fill(line, guarded.command());
        line.dryRun = guarded.dryRun();
        line.generation = guarded.generation();
      }
      case Request.Metrics _,
          Request.Connections _,
          Request.DiffPeers _,
          Request.ListFiles _,
          Request.Rollback _,
          Request.Restore _,
          Request.Stop _ -> {}
    }
  }

  /** The fields of a line before it is one: a request has one of them, or none. */
  private static final class Draft {
    private @Nullable String name;
    private @Nullable List<String> words;
    private @Nullable IpvsKey service;
    private @Nullable List<IpvsChange> changes;
    private @Nullable TraceQuestion trace;
    private boolean force;
    private @Nullable EventQuestion events;
    private @Nullable ServiceChanges services;
    private @Nullable SwitchoverOrder switchover;
    private @Nullable String kind;
    private @Nullable Candidate candidate;
    private @Nullable Integer seconds;
    private @Nullable WhichQuestion which;
    private @Nullable DirectorOrder director;
    private @Nullable Long since;
    private @Nullable ServerWait servers;
    private @Nullable List<VipProbe> probes;
    private @Nullable Boolean dryRun;
    private @Nullable Long generation;
  }
}
