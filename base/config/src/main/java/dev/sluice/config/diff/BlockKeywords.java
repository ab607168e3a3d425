package dev.sluice.config.diff;

import java.lang.reflect.RecordComponent;
import java.util.Locale;
import java.util.Map;

/** The keywords of the file for the components of the configuration's records. */
final class BlockKeywords {
  /**
   * Keywords that differ from the component's name. A class's name distinguishes equal components.
   */
  private static final Map<String, String> WORDS =
      Map.ofEntries(
          // virtual_server
          Map.entry("scheduler", "lb_algo"),
          Map.entry("flags", ""),
          Map.entry("onePacket", "ops"),
          Map.entry("persistenceMask", "persistence_granularity"),
          Map.entry("Forwarding.method", "lb_kind"),
          Map.entry("tunnel", "lb_kind"),
          Map.entry("localAddresses", "local_address"),
          Map.entry("tells", "proxy_protocol"),
          Map.entry("trusted", "proxy_protocol_from"),
          Map.entry("passive", "passive_check"),
          Map.entry("tcpSeconds", "timeout_tcp"),
          Map.entry("tcpFinSeconds", "timeout_tcpfin"),
          Map.entry("udpSeconds", "timeout_udp"),
          Map.entry("newConnections", "max_new_connections"),
          Map.entry("Drain.idleSeconds", "drain_idle"),
          Map.entry("Drain.udp", "drain_udp"),
          Map.entry("realServers", "real_server"),
          Map.entry("sources", "real_server"),
          Map.entry("matches", "match"),
          Map.entry("up", "quorum_up"),
          Map.entry("down", "quorum_down"),
          Map.entry("LvsSetting.value", ""),
          // real_server
          Map.entry("upper", "uthreshold"),
          Map.entry("lower", "lthreshold"),
          Map.entry("bfdChecks", "BFD_CHECK"),
          // checks
          Map.entry("whileRising", "delay_rising"),
          Map.entry("whileDown", "delay_down"),
          Map.entry("Connection.address", "connect_ip"),
          Map.entry("Connection.port", "connect_port"),
          Map.entry("bindAddress", "bindto"),
          Map.entry("bindInterface", "bind_if"),
          Map.entry("Connection.timeout", "connect_timeout"),
          Map.entry("through", "through_vip"),
          Map.entry("sni", "enable_sni"),
          Map.entry("certificate", "SSL"),
          Map.entry("virtualHost", "virtualhost"),
          Map.entry("Http.version", "http_protocol"),
          Map.entry("urls", "url"),
          Map.entry("statusCodes", "status_code"),
          Map.entry("headers", "header"),
          Map.entry("json", "json_match"),
          Map.entry("hosts", "host"),
          Map.entry("reply", "require_reply"),
          Map.entry("file", "track_file"),
          Map.entry("FileValue.reverse", "weight"),
          Map.entry("Misc.script", "misc_path"),
          Map.entry("Misc.timeout", "misc_timeout"),
          Map.entry("dynamic", "misc_dynamic"),
          // vrrp_instance
          Map.entry("interfaceName", "interface"),
          Map.entry("vmac", "use_vmac"),
          Map.entry("trackPrimary", "dont_track_primary"),
          Map.entry("linkbeatPolling", "linkbeat_use_polling"),
          Map.entry("syncDaemonInterface", "lvs_sync_daemon_interface"),
          Map.entry("ipv6", "native_ipv6"),
          Map.entry("multicastGroup", "mcast_dst_ip"),
          Map.entry("multicastSource", "mcast_src_ip"),
          Map.entry("unicastPeers", "unicast_peer"),
          Map.entry("unicastSource", "unicast_src_ip"),
          Map.entry("checkUnicastSource", "check_unicast_src"),
          Map.entry("trackSourceAddress", "track_src_ip"),
          Map.entry("hmac", "auth_hmac"),
          Map.entry("checksumWithPseudoHeader", "v3_checksum_as_v2"),
          Map.entry("neverOldChecksum", "old_unicast_checksum"),
          Map.entry("receiveBufferBytes", "kernel_rx_buf_size"),
          Map.entry("advertInterval", "advert_int"),
          Map.entry("startAsMaster", "state"),
          Map.entry("strict", "strict_mode"),
          Map.entry("addresses", "virtual_ipaddress"),
          Map.entry("excludedAddresses", "virtual_ipaddress_excluded"),
          Map.entry("repeated", "virtual_ipaddress"),
          Map.entry("routes", "virtual_routes"),
          Map.entry("rules", "virtual_rules"),
          Map.entry("vipLeaseSeconds", "vip_lease"),
          Map.entry("garpExtraInterfaceSeconds", "garp_extra_if"),
          Map.entry("GarpSettings.delay", "garp_master_delay"),
          Map.entry("repeat", "garp_master_repeat"),
          Map.entry("refresh", "garp_master_refresh"),
          Map.entry("refreshRepeat", "garp_master_refresh_repeat"),
          Map.entry("lowerPrioDelay", "garp_lower_prio_delay"),
          Map.entry("lowerPrioRepeat", "garp_lower_prio_repeat"),
          Map.entry("GarpSettings.interval", "vrrp_garp_interval"),
          // connection_sync
          Map.entry("ConnectionSync.peers", "peer"),
          // site
          Map.entry("Site.backup", "backup"),
          Map.entry("PoolPolicy.nodes", "kubernetes"),
          Map.entry("Tiers.networks", "network"),
          // announce
          Map.entry("quorumOfAll", "quorum_of"),
          // tracking and notifications
          Map.entry("interfaces", "track_interface"),
          Map.entry("scripts", "track_script"),
          Map.entry("files", "track_file"),
          Map.entry("processes", "track_process"),
          Map.entry("programs", "track_program"),
          Map.entry("bfds", "track_bfd"),
          Map.entry("master", "notify_master"),
          Map.entry("backup", "notify_backup"),
          Map.entry("fault", "notify_fault"),
          Map.entry("stop", "notify_stop"),
          Map.entry("deleted", "notify_deleted"),
          Map.entry("tellsDeleted", "notify_deleted"),
          Map.entry("masterRxLowerPri", "notify_master_rx_lower_pri"),
          Map.entry("any", "notify"),
          Map.entry("priorityChanges", "notify_priority_changes"),
          Map.entry("members", "group"),
          Map.entry("trackingWeight", "sync_group_tracking_weight"));

  private BlockKeywords() {}

  /**
   * The keyword of a component.
   *
   * @param outermost whether it stands in the block itself, and not in one inside
   */
  static String of(RecordComponent component, boolean outermost) {
    String name = component.getName();
    if (!outermost && (name.equals("up") || name.equals("down"))) {
      return "notify_" + name;
    }
    String whole = component.getDeclaringRecord().getSimpleName() + "." + name;
    String word = WORDS.get(whole);
    return word != null
        ? word
        : WORDS.getOrDefault(name, name.replaceAll("([A-Z])", "_$1").toLowerCase(Locale.ROOT));
  }
}
