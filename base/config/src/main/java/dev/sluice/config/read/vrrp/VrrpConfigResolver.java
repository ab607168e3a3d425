package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.DYNAMIC_INTERFACES;
import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.VIRTUAL_ROUTER_ID;
import static dev.sluice.config.read.vrrp.SyncGroupKeywords.MEMBERS;

import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.script.ScriptValidator;
import dev.sluice.config.read.track.TrackerWeightResolver;
import dev.sluice.config.read.track.VrrpScriptBuilder;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.linux.SpellingSuggestions;
import dev.sluice.linux.Wording;
import java.net.Inet4Address;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Builds the VRRP instances, sync groups and tracked scripts after the whole file has been read. It
 * checks what involves several blocks, such as duplicate virtual router IDs, group membership and
 * missing interfaces, and leaves each single instance to {@link VrrpInstanceResolver}. {@code
 * ConfigurationLoader} creates one object for each load.
 */
public final class VrrpConfigResolver {
  /** The maximum number of interfaces that one message lists. */
  private static final int MAX_LISTED_INTERFACES = 8;

  private final ConfigurationBuilder config;
  private final ParseContext context;
  private final DiagnosticCollector diagnostics;
  private final ParsedValues global;
  private final ScriptValidator scripts;
  private final TrackerWeightResolver trackers;
  private final VrrpInstanceResolver instances;

  public VrrpConfigResolver(
      ConfigurationBuilder config, ParseContext context, ScriptValidator scripts) {
    this.config = config;
    this.context = context;
    this.diagnostics = context.diagnostics();
    this.global = config.global;
    this.scripts = scripts;
    this.trackers = new TrackerWeightResolver(config, context, scripts);
    this.instances = new VrrpInstanceResolver(config, context, scripts, trackers);
  }

  /**
   * Builds the scripts that instances and groups track. Call this after {@link #instances()} and
   * {@link #groups}, which record the scripts that are tracked.
   */
  public List<VrrpScript> scripts() {
    List<VrrpScript> result = new ArrayList<>();
    for (VrrpScriptBuilder b : config.trackers.scripts.values()) {

      if (!b.used) {
        boolean late = config.trackers.unresolvedReferences.contains("vrrp_script " + b.name);
        diagnostics.lint(
            b.at,
            "unused-script",
            late
                ? "vrrp_script " + b.name + " is defined below the block that tracks it"
                : "nothing tracks vrrp_script " + b.name,
            "it is never run",
            late ? "move it above that block" : "name it in a track_script block, or remove it");
        scripts.validateUnusedScript(b.command());
        continue;
      }
      // The script is named but not tracked. The reason has been reported at the line that names
      // it.
      if (!trackers.isScriptTracked(b.name)) {
        scripts.validateUnusedScript(b.command());
        continue;
      }
      Script script = scripts.validateTrackScript(b, b.command());
      if (script == null) {
        continue;
      }
      result.add(b.build(script));
    }
    return result;
  }

  public List<VrrpInstance> instances() {
    List<VrrpInstance> result = new ArrayList<>();
    Map<String, VrrpInstanceBuilder> identities = new HashMap<>();
    for (VrrpInstanceBuilder b : config.instances.values()) {
      VrrpInstance instance = instances.complete(b);
      if (instance != null && claimRouterId(b, instance, identities)) {
        result.add(instance);
      }
    }
    return result;
  }

  /**
   * Registers the instance's virtual router ID. Returns false, and refuses the configuration, if
   * another instance has the same ID, IP version, interface, VRF and unicast source.
   */
  private boolean claimRouterId(
      VrrpInstanceBuilder b, VrrpInstance instance, Map<String, VrrpInstanceBuilder> identities) {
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
    VrrpInstanceBuilder other = identities.putIfAbsent(key, b);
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
    for (ConfigToken word : b.concat(MEMBERS)) {
      if (!config.instances.containsKey(word.text())) {
        diagnostics.error(
            word.at(),
            "unknown-member",
            context.describeMissingBlock("vrrp_instance", word.text(), ""),
            "ignored",
            SpellingSuggestions.forConfigKeyword(word.text(), config.instances.keySet())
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

  /** Returns whether keepalived would start its VRRP process for this configuration. */
  public boolean needsVrrpProcess() {
    return !config.instances.isEmpty()
        || !config.staticAddresses.isEmpty()
        || !config.staticRoutes.isEmpty()
        || !config.staticRules.isEmpty();
  }

  /**
   * Returns whether the configuration names an interface that does not exist, without {@code
   * dynamic_interfaces}. keepalived stops in that case.
   */
  public boolean isRequiredInterfaceMissing() {
    return !context.missingInterfaces().isEmpty() && !global.has(DYNAMIC_INTERFACES);
  }

  /** Refuses the configuration if a required interface does not exist. */
  public void reportMissingInterfaces() {
    if (isRequiredInterfaceMissing()) {
      List<String> names = List.copyOf(context.missingInterfaces());
      boolean one = names.size() == 1;
      diagnostics.refused(
          null,
          "interfaces-missing",
          "the configuration needs "
              + (one ? "an interface that does not exist: " : "interfaces that do not exist: ")
              + Wording.abbreviate(names, MAX_LISTED_INTERFACES),
          "the daemon does not start",
          (one ? "create it" : "create them")
              + " first, correct the name, or add dynamic_interfaces to global_defs");
    }
  }
}
