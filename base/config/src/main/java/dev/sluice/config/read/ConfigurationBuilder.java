package dev.sluice.config.read;

import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.SiteLayout;
import dev.sluice.config.model.track.TrackGroup;
import dev.sluice.config.read.announce.AnnounceBuilder;
import dev.sluice.config.read.api.ApiBuilder;
import dev.sluice.config.read.cluster.ClusterBuilder;
import dev.sluice.config.read.floating.FloatingAddressBuilder;
import dev.sluice.config.read.service.ClientAddressGroups;
import dev.sluice.config.read.service.ConnectionSyncBuilder;
import dev.sluice.config.read.service.KubernetesBuilder;
import dev.sluice.config.read.service.LocalAddressGroup;
import dev.sluice.config.read.service.ServiceGroupBuilder;
import dev.sluice.config.read.service.SiteBuilder;
import dev.sluice.config.read.service.SiteDefaults;
import dev.sluice.config.read.service.VirtualServerBuilder;
import dev.sluice.config.read.track.DefinedTrackers;
import dev.sluice.config.read.vrrp.GarpGroupBuilder;
import dev.sluice.config.read.vrrp.SyncGroupBuilder;
import dev.sluice.config.read.vrrp.VrrpInstanceBuilder;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.TextSpan;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects everything that the parser reads from one configuration: the top-level settings and a
 * builder for each block.
 *
 * <p>{@link ConfigurationLoader} creates one for each load and turns it into the immutable {@code
 * Configuration}. Only the loading thread uses it.
 */
public final class ConfigurationBuilder extends ParsedValues {
  public final ParsedValues global = new ParsedValues(null);
  public final DefinedTrackers trackers = new DefinedTrackers();
  public final List<SyncGroupBuilder> syncGroups = new ArrayList<>();
  public final Map<String, VrrpInstanceBuilder> instances = new LinkedHashMap<>();
  public final Map<String, TrackGroup> trackGroups = new LinkedHashMap<>();
  public final List<GarpGroupBuilder> garpGroups = new ArrayList<>();
  public final Set<String> garpInterfaces = new HashSet<>();
  public final List<VirtualServerBuilder> virtualServers = new ArrayList<>();
  public final Map<String, ServiceGroupBuilder> serverGroups = new LinkedHashMap<>();
  public final Map<String, LocalAddressGroup> localAddressGroups = new LinkedHashMap<>();
  public final ClientAddressGroups clientGroups = new ClientAddressGroups();
  public final List<VirtualAddress> staticAddresses = new ArrayList<>();
  public final List<RouteSpec> staticRoutes = new ArrayList<>();
  public final List<RuleSpec> staticRules = new ArrayList<>();

  public final List<LvsSetting> lvsSettings = new ArrayList<>();
  public final List<String> nativeXdp = new ArrayList<>();

  /**
   * The names in {@code lvs_settings} that only the eBPF data plane supports, and the kernel's IPVS
   * does not.
   */
  public final List<ConfigToken> ebpfOnlySettings = new ArrayList<>();

  /**
   * The names in {@code lvs_settings} whose value is not a number, and is therefore passed to no
   * data plane.
   */
  public final List<ConfigToken> nonNumericSettings = new ArrayList<>();

  public @Nullable ClientCertificate certificate;
  public @Nullable ConnectionSyncBuilder connectionSync;
  public @Nullable ClusterBuilder cluster;
  public @Nullable AnnounceBuilder announce;
  public @Nullable KubernetesBuilder kubernetes;
  public @Nullable Site site;
  public @Nullable SiteLayout siteLayout;
  public @Nullable TextSpan siteAt;

  /**
   * The {@code site} blocks of a multi-site cluster, by name. The local director's block later
   * becomes {@link #site}.
   */
  public final Map<String, SiteBuilder> clusterSites = new LinkedHashMap<>();

  public @Nullable SiteDefaults siteDefaults;
  public final List<ApiBuilder> apis = new ArrayList<>();
  public final List<FloatingAddressBuilder> floating = new ArrayList<>();

  ConfigurationBuilder() {
    super(null);
  }
}
