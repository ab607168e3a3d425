package dev.sluice.config.read;

import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.track.TrackGroup;
import dev.sluice.config.read.announce.AnnounceBuilder;
import dev.sluice.config.read.api.ApiBuilder;
import dev.sluice.config.read.cluster.ClusterBuilder;
import dev.sluice.config.read.floating.FloatingBuilder;
import dev.sluice.config.read.service.ClientGroups;
import dev.sluice.config.read.service.ConnectionSyncBuilder;
import dev.sluice.config.read.service.KubernetesBuilder;
import dev.sluice.config.read.service.LocalAddressGroup;
import dev.sluice.config.read.service.ServiceGroupBuilder;
import dev.sluice.config.read.service.SiteBuilder;
import dev.sluice.config.read.service.SiteDefaults;
import dev.sluice.config.read.service.VirtualServerBuilder;
import dev.sluice.config.read.track.DefinedTrackers;
import dev.sluice.config.read.vrrp.GarpGroupBuilder;
import dev.sluice.config.read.vrrp.InstanceBuilder;
import dev.sluice.config.read.vrrp.SyncGroupBuilder;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A whole configuration while it is read: the builder of the outermost block. */
public final class ConfigurationBuilder extends Values {
  public final Values global = new Values(null);
  public final DefinedTrackers trackers = new DefinedTrackers();
  public final List<SyncGroupBuilder> syncGroups = new ArrayList<>();
  public final Map<String, InstanceBuilder> instances = new LinkedHashMap<>();
  public final Map<String, TrackGroup> trackGroups = new LinkedHashMap<>();
  public final List<GarpGroupBuilder> garpGroups = new ArrayList<>();
  public final Set<String> garpInterfaces = new HashSet<>();
  public final List<VirtualServerBuilder> virtualServers = new ArrayList<>();
  public final Map<String, ServiceGroupBuilder> serverGroups = new LinkedHashMap<>();
  public final Map<String, LocalAddressGroup> localAddressGroups = new LinkedHashMap<>();
  public final ClientGroups clientGroups = new ClientGroups();
  public final List<VirtualAddress> staticAddresses = new ArrayList<>();
  public final List<RouteSpec> staticRoutes = new ArrayList<>();
  public final List<RuleSpec> staticRules = new ArrayList<>();

  public final List<LvsSetting> lvsSettings = new ArrayList<>();
  public final List<String> nativeXdp = new ArrayList<>();

  /** Names in {@code lvs_settings} that the kernel's IPVS does not have. */
  public final List<Word> xdpSettings = new ArrayList<>();

  /** Those whose value is no number, and is passed to no plane. */
  public final List<Word> sysctlsOnly = new ArrayList<>();

  public @Nullable ClientCertificate certificate;
  public @Nullable ConnectionSyncBuilder connectionSync;
  public @Nullable ClusterBuilder cluster;
  public @Nullable AnnounceBuilder announce;
  public @Nullable KubernetesBuilder kubernetes;
  public @Nullable Site site;
  public @Nullable TextSpan siteAt;

  /** The {@code site} blocks of a cluster with sites, until one of them becomes {@link #site}. */
  public final Map<String, SiteBuilder> clusterSites = new LinkedHashMap<>();

  public @Nullable SiteDefaults siteDefaults;
  public final List<ApiBuilder> apis = new ArrayList<>();
  public final List<FloatingBuilder> floating = new ArrayList<>();

  ConfigurationBuilder() {
    super(null);
  }
}
