package dev.sluice.daemon;

import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.override.AddedBlocks;
import dev.sluice.daemon.override.ChangeSharing;
import dev.sluice.daemon.override.OverrideKeeper;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.reload.KeyFiles;
import dev.sluice.director.DirectorView;
import dev.sluice.director.drain.LastServers;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.override.OverrideText;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.Environment;
import dev.sluice.director.port.Input;
import dev.sluice.hooks.script.ScriptUsers;
import dev.sluice.linux.HostName;
import dev.sluice.linux.netlink.SourceAddress;
import dev.sluice.linux.process.Processes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The configuration in force, and the ways to change it: a reload, runtime overrides, servers that
 * are discovered, SNMP. On the core thread, where nothing else is said.
 */
final class RunningConfiguration {
  private final RunOptions options;
  private final Subsystems parts;
  private Configuration running = Configuration.empty();
  private ServicePlan written = ServicePlan.of(Configuration.empty(), false, false);
  private @Nullable LoadResult loaded;
  private KeyFiles keys = KeyFiles.NONE;
  private long generation;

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
    return generation;
  }

  /** Gives the director what the daemon before has stored. */
  void restore(Configuration first) {
    parts.choice.configure(first);
    parts.director.run(parts.orders.restore());
    parts.ipvs.start();
    if (options.checkers()) {
      parts.overrides.load();
      parts.director.run(new Input.ChangesRestored(parts.overrides.shared()));
    }
  }

  /** Runs without a file. */
  void applyNothing() {
    parts.http.apply(running);
    direct(running);
  }

  /** Applies a file. */
  void apply(String name, LoadResult file, KeyFiles files, String changes) {
    Configuration next = file.configuration();
    ScriptUser user = ScriptUsers.standard(next.global());
    parts.choice.configure(next);
    written = plan(next);
    SourceAddress.avoid(written.owners().shared());
    parts.discovery.follow(written);
    if (options.checkers()) {
      parts.kubernetes.configure(next, written);
    }
    parts.scripts.defaults(user, next.global().scripts().supplementaryGroups());
    parts.notifier.configuration(next, user);
    String processName = next.global().processes().name();
    if (processName != null) {
      Processes.rename(processName);
    }
    generation++;
    parts.journal.append(
        new JournalEvent.ConfigurationAccepted(
            generation, name, file.diagnostics().size(), changes));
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
    loaded = file;
    keys = files;
    parts.firewall.lookSoon();
  }

  /** The services of a configuration. */
  ServicePlan plan(Configuration of) {
    return ServicePlan.of(
        of, options.vrrp(), options.checkers(), ScriptUsers.standard(of.global()));
  }

  private void direct(Configuration next) {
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

  /** Makes runtime overrides, and waits for the peers and the disk; from any other thread. */
  ServiceChangesAnswer changeServices(ServiceChanges wanted) {
    AddedBlocks blocks = AddedBlocks.parse(wanted);
    ChangeSharing.Command command = parts.sharing.begin(wanted);
    ServiceChangesAnswer answer =
        command.await(
            parts.core.ask(CoreThread.CHANGE_MILLIS, () -> change(wanted, blocks, command)));
    return answer.dryRun() || answer.refused() != null
        ? answer
        : answer.with(parts.overrides.await());
  }

  private ServiceChangesAnswer change(
      ServiceChanges wanted, AddedBlocks blocks, ChangeSharing.Command command) {
    if (!options.checkers()) {
      return OverrideKeeper.refused(
          generation, false, "this daemon runs VRRP only (--vrrp): it has no services");
    }
    DirectorView view = parts.director.view();
    LastServers left = LastServers.of(wanted.changes(), view.plan(), view::pool);
    if (left.refusal() != null) {
      return OverrideKeeper.refused(generation, false, left.refusal());
    }
    ServicePlan file = parts.director.view().planWithoutOverrides();
    ServiceChangesAnswer made = parts.overrides.change(wanted, blocks, file, generation, command);
    String by = Objects.requireNonNullElse(wanted.by(), "the control socket");
    boolean changed = made.generation() != generation;
    if (changed) {
      servicesChanged(by, made.changes());
    }
    command.end(made, by);
    if (changed) {
      parts.ipvs.configured();
    }
    return made.refused() == null ? made.with(left.warning()) : made;
  }

  /** The director has applied shared changes; it is in the middle of a turn. */
  void sharedChange(String by, List<String> changes) {
    servicesChanged(by, changes);
    parts.core.soon(parts.ipvs::configured);
  }

  /** Ends the overrides of objects that a new file lacks, if {@code forget}; says what stays. */
  List<String> reloaded(boolean forget) {
    List<String> lines =
        parts.overrides.reloaded(parts.director.view().planWithoutOverrides(), forget);
    if (forget) {
      parts.director.run(new Input.FileComplete());
    }
    return lines;
  }

  /** A source of servers has news. */
  void serversFound() {
    DirectorView view = parts.director.view();
    Map<VirtualServer.Key, VirtualServer> found = discovered();
    var pools = new LinkedHashMap<>(view.planWithoutOverrides().pools());
    pools.putAll(found);
    List<String> changes =
        OverrideText.differences(view.plan().pools(), parts.overrides.over(pools));
    // Before what the pools say of their new servers.
    if (!changes.isEmpty()) {
      servicesChanged("discovery", changes);
    }
    parts.director.run(new Input.Discovered(found));
  }

  /** The Kubernetes cluster has other services. */
  void clusterChanged() {
    DirectorView view = parts.director.view();
    ServicePlan before = view.plan();
    parts.director.run(parts.kubernetes.input());
    SourceAddress.avoid(view.plan().owners().shared());
    List<String> changes = OverrideText.differences(before.pools(), view.plan().pools());
    if (!changes.isEmpty()) {
      servicesChanged("Kubernetes", changes);
      parts.heap.changed(running, System.nanoTime());
    }
  }

  /** Begins the next generation, for a change of services without a reload. */
  void servicesChanged(String by, List<String> changes) {
    generation++;
    parts.journal.append(
        new JournalEvent.ServicesChanged(generation, by, ReloadAnswer.words(changes)));
  }
}
