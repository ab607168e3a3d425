package dev.sluice.daemon;

import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.reload.KeyFiles;
import dev.sluice.daemon.reload.LossWatch;
import dev.sluice.daemon.reload.ServiceImpacts;
import dev.sluice.director.DirectorView;
import dev.sluice.director.override.OverrideText;
import dev.sluice.director.override.Overrides;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.Environment;
import dev.sluice.director.port.Input;
import dev.sluice.hooks.script.ScriptUsers;
import dev.sluice.linux.HostName;
import dev.sluice.linux.netlink.SourceAddress;
import dev.sluice.linux.process.Processes;
import dev.sluice.linux.process.Umask;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The configuration in force, and the ways to change it: a reload, servers that are discovered,
 * SNMP. On the core thread, where nothing else is said.
 */
final class RunningConfiguration {
  private final RunOptions options;
  private final Subsystems parts;
  private Configuration running = EmptyConfiguration.get();
  private ServicePlan written = ServicePlan.empty();
  private @Nullable LoadResult loaded;
  private KeyFiles keys = KeyFiles.NONE;

  RunningConfiguration(RunOptions options, Subsystems parts) {
    this.options = options;
    this.parts = parts;
  }

  Configuration get() {
    return running;
  }

  /** What was read for it; null: the daemon was started without a file. */
  @Nullable LoadResult loaded() {
    return loaded;
  }

  /** The files with keys that it names. */
  KeyFiles keys() {
    return keys;
  }

  /** Counts accepted configurations and changes. */
  long generation() {
    return parts.director.view().generation();
  }

  /** Gives the director what the daemon before has stored. */
  void restore(Configuration first) {
    parts.choice.onFallback(this::adaptToIpvs);
    parts.director.run(parts.orders.restore());
    // The services of a plane that is adopted have clients.
    parts.ipvs.start(options.checkers() && first.global().lvs().flush() && !parts.choice.goesOn());
    if (options.checkers()) {
      parts.director.run(new Input.ChangesRestored(parts.overrides.load()));
    }
  }

  /** The kernel has refused the programs: applies again what depends on the kind of plane. */
  private void adaptToIpvs() {
    LoadResult file = loaded;
    if (file != null) {
      loaded = file.forIpvs();
    }
    if (options.vrrp()) {
      parts.daemons.apply(running);
    }
    direct(running);
  }

  /** Runs without a file. */
  void applyNothing() {
    parts.http.apply(running);
    direct(running);
  }

  /** Applies a file once the plane has room for it; from any thread but the core's. */
  void reload(String name, LoadResult file, KeyFiles files, String changes) {
    ServicePlan plan = plan(file.configuration());
    parts.growth.reload(plan.plane(), () -> apply(name, file, plan, files, changes));
  }

  /** Applies a file. */
  void apply(String name, LoadResult file, KeyFiles files, String changes) {
    apply(name, file, plan(file.configuration()), files, changes);
  }

  private void apply(
      String name, LoadResult file, ServicePlan plan, KeyFiles files, String changes) {
    Configuration next = file.configuration();
    ScriptUser user = ScriptUsers.standard(next.global());
    parts.choice.configure(file);
    written = plan;
    SourceAddress.avoid(written.owners().shared());
    parts.discovery.follow(written);
    if (options.checkers()) {
      parts.kubernetes.configure(next, written);
    }
    parts.scripts.defaults(user, next.global().scripts().supplementaryGroups());
    Umask.set(next.global().processes().umaskBits());
    parts.reloadFiles.configure(next);
    parts.notifier.configuration(next, user);
    String processName = next.global().processes().name();
    if (processName != null) {
      Processes.rename(processName);
    }
    parts.director.run(new Input.FileAccepted(name, file.diagnostics().size(), changes));
    if (options.bfd()) {
      parts.bfd.configure(next);
    } else {
      parts.vrrp.withoutBfd(next);
    }
    parts.http.apply(next);
    parts.snmp.apply(next);
    if (options.vrrp()) {
      parts.dbus.apply(next);
      parts.daemons.apply(next);
    }
    parts.healthFile.moveTo(
        options.checkers() && next.site() != null ? next.site().healthFile() : null);
    direct(next);
    running = next;
    loaded = parts.choice.judged(file); // the plane may have changed since it was read
    keys = files;
    parts.firewall.lookSoon();
  }

  /** Reports a change to the {@link LossWatch}; from any thread but the core's. */
  void watchClients(LossWatch.Change change) {
    var impacts =
        ServiceImpacts.between(plan(change.before()), plan(change.after()), change.duplicated());
    parts.core.soon(() -> parts.losses.onChange(change, impacts));
  }

  /** The services of a configuration. */
  ServicePlan plan(Configuration of) {
    return ServicePlan.of(
        of, options.vrrp(), options.checkers(), ScriptUsers.standard(of.global()));
  }

  private void direct(Configuration next) {
    if (next.connectionSync() != null && parts.choice.forbidsConnectionSync()) {
      parts.advertKeys.read(next.connectionSync().key());
    }
    var predecessor =
        new Environment.Predecessor(
            parts.plane.isLeftBehind(),
            parts.vrrp.mayGoOn()
                && options.plane() != RunOptions.PlaneKind.NONE
                && parts.choice.goesOn(),
            next.hasSyncDaemon() && parts.choice.changes());
    var environment =
        new Environment(
            HostName.ofKernel(),
            predecessor,
            !parts.choice.forbidsConnectionSync(),
            next.announce() == null ? Map.of() : parts.announced.leftBehind());
    parts.director.run(
        parts.kubernetes.input(), new Input.Configured(next, written, discovered(), environment));
    SourceAddress.avoid(parts.director.view().plan().owners().shared());
    parts.ipvs.configured();
  }

  private Map<VirtualServer.Key, VirtualServer> discovered() {
    return parts.discovery.services(parts.director.view().planWithoutOverrides());
  }

  /** Runs a configuration that differs in its VRRP instances only. */
  void changeInstances(Configuration next) {
    running = next;
    direct(next);
  }

  /** Ends the overrides of objects that a new file lacks, if {@code forget}; says what stays. */
  List<String> reloaded(boolean forget) {
    DirectorView view = parts.director.view();
    Map<VirtualServer.Key, VirtualServer> file = view.planWithoutOverrides().pools();
    var lines = new ArrayList<>(parts.kubernetes.losses());
    if (forget) {
      OverrideText.absent(view.overrides(), file)
          .forEach(
              name -> lines.add(name + " is no longer in the file, so its override was dropped"));
      parts.director.run(new Input.FileComplete());
    }
    lines.addAll(OverrideText.overridden(view.overrides(), file));
    return lines;
  }

  /** The Services that another file would drop, and what the overrides would do to it. */
  List<String> against(Configuration next, ServicePlan services) {
    var lines = new ArrayList<>(parts.kubernetes.lossesUnder(next, services));
    lines.addAll(
        against(
            parts.discovery.over(
                parts.kubernetes.over(next, services),
                parts.director.view().planWithoutOverrides())));
    return lines;
  }

  private List<String> against(ServicePlan file) {
    Overrides overrides = parts.director.view().overrides();
    return Stream.concat(
            OverrideText.absent(overrides, file.pools())
                .map(name -> name + " is not in the file, so its override would be dropped"),
            OverrideText.overridden(overrides, file.pools()).stream())
        .toList();
  }

  /** A source of servers has news. */
  void serversFound() {
    parts.director.run(new Input.Discovered(discovered()));
  }

  /** The Kubernetes cluster has other services. */
  void clusterChanged() {
    long before = generation();
    parts.director.run(parts.kubernetes.input());
    SourceAddress.avoid(parts.director.view().plan().owners().shared());
    if (generation() != before) {
      parts.heap.changed(running, System.nanoTime());
    }
  }
}
