package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.DYNAMIC_INTERFACES;
import static dev.sluice.config.read.vrrp.InstanceKeywords.VIRTUAL_ROUTER_ID;
import static dev.sluice.config.read.vrrp.SyncGroupKeywords.MEMBERS;

import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.read.track.ScriptBuilder;
import dev.sluice.config.read.track.TrackerCompletion;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Suggestion;
import java.net.Inet4Address;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Completes the VRRP part after reading: scripts, instances among one another, groups. */
public final class VrrpCompletion {
  /** The most interfaces that one message names. */
  private static final int NAMED = 8;

  private final ConfigurationBuilder config;
  private final Context context;
  private final Diagnostics diagnostics;
  private final Values global;
  private final Scripts scripts;
  private final TrackerCompletion trackers;
  private final InstanceCompletion instances;

  public VrrpCompletion(ConfigurationBuilder config, Context context, Scripts scripts) {
    this.config = config;
    this.context = context;
    this.diagnostics = context.diagnostics();
    this.global = config.global;
    this.scripts = scripts;
    this.trackers = new TrackerCompletion(config, context, scripts);
    this.instances = new InstanceCompletion(config, context, scripts, trackers);
  }

  /** The scripts that instances and groups track; to be completed before these. */
  public List<VrrpScript> scripts() {
    List<VrrpScript> result = new ArrayList<>();
    for (ScriptBuilder b : config.trackers.scripts.values()) {

      if (!b.used) {
        boolean late = config.trackers.askedTooEarly.contains("vrrp_script " + b.name);
        diagnostics.lint(
            b.at,
            "unused-script",
            late
                ? "vrrp_script " + b.name + " is defined below the block that tracks it"
                : "nothing tracks vrrp_script " + b.name,
            "it is never run",
            late ? "move it above that block" : "name it in a track_script block, or remove it");
        scripts.unused(b.command());
        continue;
      }
      if (!trackers.tracks(b.name)) { // reported at the line that names it
        scripts.unused(b.command());
        continue;
      }
      Script script = scripts.track(b, b.command());
      if (script == null) {
        continue;
      }
      result.add(b.build(script));
    }
    return result;
  }

  public List<VrrpInstance> instances() {
    List<VrrpInstance> result = new ArrayList<>();
    Map<String, InstanceBuilder> identities = new HashMap<>();
    for (InstanceBuilder b : config.instances.values()) {
      VrrpInstance instance = instances.complete(b);
      if (instance != null && identityFree(b, instance, identities)) {
        result.add(instance);
      }
    }
    return result;
  }

  private boolean identityFree(
      InstanceBuilder b, VrrpInstance instance, Map<String, InstanceBuilder> identities) {
    String family = instance.transport().multicastGroup() instanceof Inet4Address ? "4" : "6";
    String key =
        instance.virtualRouterId()
            + "/"
            + family
            + "/"
            + instance.interfaceName()
            + "/"
            + instance.link().vrf()
            + (instance.unicast() ? "/" + instance.transport().unicastSource() : "");
    InstanceBuilder other = identities.putIfAbsent(key, b);
    if (other == null) {
      return true;
    }
    diagnostics.refused(
        b.endAt(VIRTUAL_ROUTER_ID),
        "duplicate-vrid",
        "virtual_router_id "
            + instance.virtualRouterId()
            + " is used by "
            + other.name
            + " on the same interface",
        "the daemon does not start",
        "every group of a segment needs an id of its own");
    return false;
  }

  public List<VrrpSyncGroup> groups(Set<String> running) {
    List<VrrpSyncGroup> result = new ArrayList<>();
    Map<String, String> taken = new HashMap<>();
    for (SyncGroupBuilder b : config.syncGroups) {
      List<String> members = members(b, running, taken);
      if (members.isEmpty()) {
        diagnostics.error(
            b.at,
            "empty-group",
            "sync group "
                + b.name
                + " has no members"
                + (b.concat(MEMBERS).isEmpty() ? "" : " that run"),
            "it is left out",
            "group { INSTANCE … }");
        continue;
      }
      if (members.size() == 1) {
        diagnostics.warning(
            b.at,
            "lonely-group",
            "sync group "
                + b.name
                + " has one member only"
                + (b.concat(MEMBERS).size() > 1 ? " that runs" : ""),
            "it is kept",
            "a group is for instances that fail over together");
      }
      result.add(SyncGroupKeywords.build(b, members, trackers.ofGroup(b.trackers), scripts));
    }
    return result;
  }

  private List<String> members(SyncGroupBuilder b, Set<String> running, Map<String, String> taken) {
    List<String> members = new ArrayList<>();
    for (Word word : b.concat(MEMBERS)) {
      if (!config.instances.containsKey(word.text())) {
        diagnostics.error(
            word.at(),
            "unknown-member",
            context.thereIsNo("vrrp_instance", word.text(), ""),
            "ignored",
            Suggestion.inFile(word.text(), config.instances.keySet())
                .map(near -> "did you mean '" + near + "'?")
                .orElse(""));
        continue;
      }
      String other = taken.putIfAbsent(word.text(), b.name);
      if (other != null) {
        diagnostics.error(
            word.at(),
            "duplicate-member",
            word.text() + " is already a member of " + other,
            "ignored",
            "an instance belongs to one group");
        continue;
      }
      if (running.contains(word.text())) {
        members.add(word.text());
      }
    }
    return members;
  }

  /** Whether there is anything for keepalived's VRRP process to do. */
  public boolean runs() {
    return !config.instances.isEmpty()
        || !config.staticAddresses.isEmpty()
        || !config.staticRoutes.isEmpty()
        || !config.staticRules.isEmpty();
  }

  /** Whether keepalived stops because an interface does not exist and must. */
  public boolean interfaceMissing() {
    return !context.missingInterfaces().isEmpty() && !global.has(DYNAMIC_INTERFACES);
  }

  /** Says that it does. */
  public void judgeInterfaces() {
    if (interfaceMissing()) {
      List<String> names = List.copyOf(context.missingInterfaces());
      boolean one = names.size() == 1;
      int more = names.size() - NAMED;
      diagnostics.refused(
          null,
          "interfaces-missing",
          "the configuration needs "
              + (one ? "an interface that does not exist: " : "interfaces that do not exist: ")
              + names.stream().limit(NAMED).collect(Collectors.joining(", "))
              + (more > 0 ? " and " + more + " more" : ""),
          "the daemon does not start",
          (one ? "create it" : "create them")
              + " first, correct the name, or add dynamic_interfaces to global_defs");
    }
  }
}
