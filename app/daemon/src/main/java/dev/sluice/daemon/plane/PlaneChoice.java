package dev.sluice.daemon.plane;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.daemon.plane.PlaneDecision.Kind;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.director.readiness.Waits;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.state.StateFile;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneFactory;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.plane.ipvs.IpvsPlaneFactory;
import dev.sluice.plane.xdp.growth.XdpPlaneFactory;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Makes the plane that the operator and the machine ask for; the only class that makes planes of
 * both kinds. Until one forwards the choice follows the configuration, then it stays. For any
 * thread.
 */
public final class PlaneChoice implements PlaneFactory {
  private static final System.Logger LOG = System.getLogger(PlaneChoice.class.getName());

  private final RunOptions.@Nullable PlaneKind option;
  private final RuntimeDir runtime;
  private final XdpPlaneFactory xdp;
  private final IpvsPlaneFactory ipvs;

  /** That of the daemon before; null: unknown. */
  private final @Nullable Kind before;

  private final Map<PlaneWish, PlaneDecision> decided = new ConcurrentHashMap<>();
  private volatile Configuration configuration = EmptyConfiguration.get();
  private volatile @Nullable String beyondIpvs;
  private volatile Runnable onFallback = () -> {};

  /** That of the plane that forwards; null: none does yet. */
  private volatile @Nullable PlaneDecision settled;

  /** Asks the machine nothing yet. */
  public PlaneChoice(RunOptions options) {
    option = options.plane();
    runtime = options.runtimeDir();
    xdp = new XdpPlaneFactory(runtime.directory(), options.xdpMode());
    ipvs = new IpvsPlaneFactory(runtime.directory());
    before = LastPlane.of(runtime).orElse(null);
  }

  /** Whether the kernel's IPVS forwards, or would. */
  public boolean isIpvs() {
    return isIpvs(configuration);
  }

  private boolean isIpvs(Configuration by) {
    return option != RunOptions.PlaneKind.NONE && decision(by).ipvs();
  }

  /** IPVS cannot take part in it; a director without services has it for {@code switchover}. */
  public boolean forbidsConnectionSync() {
    Configuration by = configuration;
    return by.connectionSync() != null && by.hasServices() && isIpvs(by);
  }

  /** Takes the file that runs. */
  public void configure(LoadResult next) {
    beyondIpvs = PlaneForecast.beyondIpvs(next);
    configuration = next.configuration();
  }

  /** Sets what the plane's owner does when {@link #isIpvs} has changed by a refused load. */
  public void onFallback(Runnable adapt) {
    onFallback = adapt;
  }

  /** A file with the complaints that hold for the plane by which it would run. */
  public LoadResult judged(LoadResult loaded) {
    if (option != RunOptions.PlaneKind.NONE && last() == Kind.IPVS) {
      var _ = fresh(loaded.configuration()); // may take seconds, which the core thread has not
    }
    return !loaded.onIpvs().isEmpty() && isIpvs(loaded.configuration()) ? loaded.forIpvs() : loaded;
  }

  private PlaneDecision decision(Configuration by) {
    PlaneDecision running = settled;
    return running != null ? running : fresh(by);
  }

  /** What a start would choose. Without a lock: nobody waits for another thread's trial. */
  private PlaneDecision fresh(Configuration by) {
    PlaneWish wish = wish(by);
    PlaneDecision known = decided.get(wish);
    if (known != null) {
      return known;
    }
    var made = PlaneDecision.of(wish, option == null ? "lvs_plane" : "--plane", machine(by));
    return decided.computeIfAbsent(wish, _ -> made);
  }

  private PlaneWish wish(Configuration by) {
    return switch (option) {
      case null -> by.global().lvs().lvsPlane();
      case XDP -> PlaneWish.XDP;
      case IPVS -> PlaneWish.IPVS;
      case AUTO, NONE -> PlaneWish.AUTO;
    };
  }

  private PlaneDecision.Machine machine(Configuration by) {
    return PlaneDecision.Machine.here(last(), xdp::hasRemains, () -> refuses(by));
  }

  /** The kind that forwards, or did last; null: unknown. */
  private @Nullable Kind last() {
    PlaneDecision running = settled;
    return running == null ? before : running.kind();
  }

  private boolean refuses(Configuration by) {
    try {
      return option != RunOptions.PlaneKind.NONE && !xdp.tryPrograms(PlaneForecast.spec(by));
    } catch (PlaneException _) {
      return false; // the real load will say what is wrong
    }
  }

  /** Why it is this kind of plane; null: none forwards. */
  public @Nullable String reason() {
    PlaneDecision running = settled;
    return running == null ? null : running.reason();
  }

  /** Whether the daemon before had the other kind, so that no connection is known here. */
  public boolean changes() {
    return before != null
        && option != RunOptions.PlaneKind.NONE
        && before != decision(configuration).kind();
  }

  /**
   * {@inheritDoc} What a killed daemon has left of the other kind goes only when this one is ready,
   * and before it gets a service: XDP sees packets before IPVS.
   */
  @Override
  public Plane open(PlaneSpec spec, Executor owner) {
    Configuration by = configuration;
    PlaneDecision decision = decision(by);
    try {
      return settle(by, decision, (decision.ipvs() ? ipvs : xdp).open(spec, owner));
    } catch (PlaneException e) {
      // The file may have been reloaded meanwhile.
      Configuration now = configuration;
      if (decision.ipvs() || wish(now) != PlaneWish.AUTO || !XdpPlaneFactory.isRefusal(e)) {
        throw e;
      }
      PlaneDecision instead = PlaneDecision.afterRefusal(beyondIpvs, machine(now));
      if (!instead.ipvs()) {
        String fact = PlaneDecision.REFUSED + ", and IPVS is not used instead, because ";
        var why = new Diagnosis(fact + instead.reason(), e.diagnosis().remedy());
        throw new PlaneException(why.prefixed("nothing is forwarded: "), e);
      }
      Plane plane = settle(now, instead, ipvs.open(spec, owner));
      owner.execute(onFallback);
      return plane;
    }
  }

  private Plane settle(Configuration by, PlaneDecision decision, Plane plane) {
    try {
      if (decision.ipvs()) {
        xdp.removeLeftBehind();
      } else {
        ipvs.removeLeftBehind();
      }
    } catch (RuntimeException e) {
      plane.remove();
      throw e;
    }
    if (settled == null) {
      // What 'auto' comes to depends on the kind that has forwarded last.
      decided.put(wish(by), decision);
      settled = decision;
      decided.keySet().removeIf(other -> other != wish(by));
    }
    Kind kind = decision.kind();
    if (decision.ipvs()) {
      LOG.log(
          System.Logger.Level.INFO,
          "forwarding with the kernel's IPVS, because " + decision.reason());
    }
    if (before != kind) {
      StateFile.thread().execute(() -> LastPlane.keep(runtime, kind));
      if (before != null) {
        LOG.log(
            System.Logger.Level.WARNING,
            "the plane changes from %s to %s: %s".formatted(before.word(), kind.word(), cost(by)));
      }
    }
    return plane;
  }

  /** Whether a killed daemon's plane of either kind still forwards. */
  @Override
  public boolean isLeftBehind() {
    return xdp.isLeftBehind() || ipvs.isLeftBehind();
  }

  /** Whether a killed daemon's plane forwards and will be taken over, with its connections. */
  public boolean goesOn() {
    return (isIpvs() ? ipvs : xdp).isLeftBehind();
  }

  /** That the next start would take the other kind, and what that costs. */
  public List<Problem> problems() {
    PlaneDecision running = settled;
    Configuration by = configuration;
    if (running == null || fresh(by).kind() == running.kind()) {
      return List.of();
    }
    return List.of(
        ProblemCode.PLANE_CHANGE_PENDING.of(
            Subject.of(Subject.Kind.SETTING, "lvs_plane"),
            "lvs_plane: %s forwards until the next start of the daemon, then %s: %s"
                .formatted(running.kind().word(), fresh(by).kind().word(), cost(by))));
  }

  /** That {@code auto} has come to IPVS, and what is lost by it. */
  public List<Problem> fallback() {
    PlaneDecision running = settled;
    Configuration by = configuration;
    if (running == null || !running.ipvs() || wish(by) != PlaneWish.AUTO || !fresh(by).ipvs()) {
      return List.of();
    }
    return List.of(
        ProblemCode.PLANE_FALLBACK.of(
            Subject.of(Subject.Kind.SETTING, "lvs_plane"),
            "forwarding with IPVS, because "
                + fresh(by).reason()
                + ": there is no full NAT, maglev, allow or deny, syn_proxy, redispatch, connection"
                + " limit or log, connection_sync, trace or block, and clients pass the firewall"));
  }

  private static String cost(Configuration of) {
    return of.hasSyncDaemon()
        ? "connections survive through lvs_sync_daemon if another director is MASTER"
            + " meanwhile, except those that stay idle during the "
            + Waits.RELEARNING.toSeconds()
            + " s that this one waits for them"
        : "connections through this director end, as the new plane does not know them; with"
            + " lvs_sync_daemon on all directors only idle ones would";
  }
}
