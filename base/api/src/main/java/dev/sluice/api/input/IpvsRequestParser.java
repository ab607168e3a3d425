package dev.sluice.api.input;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsChange.Operation;
import dev.sluice.api.ipvs.IpvsChange.Timeouts;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsServer.Checksum;
import dev.sluice.api.ipvs.IpvsServer.Method;
import dev.sluice.api.ipvs.IpvsServer.Tunnel;
import dev.sluice.api.ipvs.IpvsServer.TunnelType;
import dev.sluice.api.ipvs.IpvsService;
import java.util.Objects;

/**
 * Parses the JSON of the table changes that sluice's {@code ipvsadm} command sends over the control
 * socket. Numbers are only checked against the width of the corresponding IPVS fields. The daemon's
 * service table validates everything else, so that the user gets the same errors as from the
 * kernel.
 */
public final class IpvsRequestParser {
  private static final long MAX_UINT32 = 0xffff_ffffL;
  private static final int MAX_UINT16 = 0xffff;

  private IpvsRequestParser() {}

  /** Parses one change of the service table. */
  public static IpvsChange change(RequestFields in) {
    in.refuseUnknown(IpvsChange.class);
    Operation operation = in.choice("operation", Operation.values(), Operation::name);
    IpvsChange change =
        switch (operation) {
          case ADD_SERVICE, EDIT_SERVICE -> {
            IpvsService service = service(in.object("service"));
            if (in.has("key") && !key(in.object("key")).equals(service.key())) {
              throw in.error("'key' and 'service.key' name different services");
            }
            yield IpvsChange.ofService(operation, service);
          }
          case DELETE_SERVICE, ZERO -> IpvsChange.ofKey(operation, key(in.object("key")));
          case FLUSH, ZERO_ALL -> IpvsChange.ofAll(operation);
          case ADD_SERVER, EDIT_SERVER, DELETE_SERVER ->
              IpvsChange.ofServer(
                  operation, key(in.object("key")), server(in.object("server"), operation));
          case SET_TIMEOUTS -> IpvsChange.ofTimeouts(timeouts(in.object("timeouts")));
          case START_DAEMON, STOP_DAEMON ->
              IpvsChange.ofDaemon(operation, daemon(in.object("daemon")));
          case ADD_LOCAL_ADDRESS, DELETE_LOCAL_ADDRESS ->
              IpvsChange.ofLocalAddress(operation, key(in.object("key")), in.text("local_address"));
        };
    in.refuseUnread(operation.name());
    return change;
  }

  /** Parses the key that identifies a service. */
  public static IpvsKey key(RequestFields in) {
    in.refuseUnknown(IpvsKey.class);
    return new IpvsKey(
        in.choice("kind", IpvsKey.Kind.values(), IpvsKey.Kind::name),
        textOrEmpty(in, "address"),
        port(in),
        in.unsigned("mark", MAX_UINT32),
        in.flag("ipv6"));
  }

  private static IpvsService service(RequestFields in) {
    in.refuseUnknown(IpvsService.class);
    return new IpvsService(
        key(in.object("key")),
        in.text("scheduler"),
        in.integer("flags"),
        in.unsigned("persistent_seconds", MAX_UINT32),
        in.integer("client_prefix"),
        in.optionalText("engine"),
        in.flag("one_packet"),
        in.has("local_addresses") ? in.texts("local_addresses") : null);
  }

  private static IpvsServer server(RequestFields in, Operation operation) {
    in.refuseUnknown(IpvsServer.class);
    return new IpvsServer(
        in.text("address"),
        port(in),
        operation == Operation.DELETE_SERVER && !in.has("method")
            ? Method.ROUTE
            : in.choice("method", Method.values(), Method::name),
        in.integer("weight"),
        in.unsigned("upper_threshold", MAX_UINT32),
        in.unsigned("lower_threshold", MAX_UINT32),
        in.has("tunnel") ? tunnel(in.object("tunnel")) : Tunnel.IPIP);
  }

  private static Tunnel tunnel(RequestFields in) {
    in.refuseUnknown(Tunnel.class);
    return new Tunnel(
        in.choice("type", TunnelType.values(), TunnelType::name),
        port(in),
        Objects.requireNonNullElse(
            in.optionalChoice("checksum", Checksum.values(), Checksum::name), Checksum.NONE));
  }

  private static Timeouts timeouts(RequestFields in) {
    in.refuseUnknown(Timeouts.class);
    return new Timeouts(
        in.unsigned("tcp_seconds", MAX_UINT32),
        in.unsigned("tcp_fin_seconds", MAX_UINT32),
        in.unsigned("udp_seconds", MAX_UINT32));
  }

  private static IpvsDaemon daemon(RequestFields in) {
    in.refuseUnknown(IpvsDaemon.class);
    return new IpvsDaemon(
        in.choice("role", IpvsDaemon.Role.values(), IpvsDaemon.Role::name),
        textOrEmpty(in, "interface_name"),
        in.integer("sync_id"),
        in.integer("max_length"),
        textOrEmpty(in, "group"),
        port(in),
        in.integer("ttl"));
  }

  private static int port(RequestFields in) {
    return (int) in.unsigned("port", MAX_UINT16);
  }

  private static String textOrEmpty(RequestFields in, String name) {
    return Objects.requireNonNullElse(in.optionalText(name), "");
  }
}
