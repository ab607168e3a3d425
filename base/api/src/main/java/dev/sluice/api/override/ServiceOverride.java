package dev.sluice.api.override;

import dev.sluice.api.override.ServiceChange.Then;
import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The runtime override of one service or real server: the settings that were changed while the
 * daemon ran, and that take precedence over the configuration file. The daemon stores these records
 * in its state directory.
 *
 * @param service the service, as {@code 192.0.2.10:80/tcp} or {@code fwmark 7}; {@code *} for a
 *     drain or maintenance in all services, whose {@code real} may lack the port
 * @param real the server's address and port; null if the override concerns the entire service
 * @param weight the weight; null if it is not overridden
 * @param admin {@code drain} or {@code maintenance}; null if neither applies
 * @param since when the override was last changed (ISO-8601, UTC)
 * @param deadline the deadline of a drain (ISO-8601, UTC); null if there is none
 * @param then what happens to the remaining connections at the deadline; null if it is not set
 * @param added whether the override adds a service or server that the file does not have
 * @param removed whether the override removes a service or server that the file has
 * @param block the configuration text of an added service; otherwise null
 * @param name the name of an added server, or by which a server was drained in all services;
 *     otherwise null
 * @param lastResort true if the drained server takes clients when the other servers have failed;
 *     otherwise null
 * @param fileWeight if ipvsadm has set the weight, the file's weight at that time; otherwise null.
 *     Such a weight ends with a reboot, and when the file's weight changes
 * @param except where a drain in all services has been ended, each as {@code SERVER of SERVICE} or
 *     {@code SERVER}; null if there is no exception
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServiceOverride(
    String service,
    @Nullable String real,
    @Nullable Integer weight,
    @Nullable String admin,
    String since,
    @Nullable String deadline,
    @Nullable Then then,
    boolean added,
    boolean removed,
    @Nullable String block,
    @Nullable String name,
    @Nullable Boolean lastResort,
    @Nullable Integer fileWeight,
    @Nullable List<String> except) {

  /** The service of an override that drains a server in all its services. */
  public static final String ALL_SERVICES = "*";

  public ServiceOverride {
    lastResort = (Boolean.TRUE.equals(lastResort) && "drain".equals(admin)) ? lastResort : null;
    except = except == null || except.isEmpty() ? null : List.copyOf(except);
  }

  /** Creates an override without a server name. */
  public ServiceOverride(
      String service,
      @Nullable String real,
      @Nullable Integer weight,
      @Nullable String admin,
      String since,
      @Nullable String deadline,
      @Nullable Then then,
      boolean added,
      boolean removed,
      @Nullable String block) {
    this(
        service, real, weight, admin, since, deadline, then, added, removed, block, null, null,
        null, null);
  }

  /**
   * Returns the arguments with which {@code sluice reset} or {@code sluice undrain} ends this
   * override.
   */
  public String commandArguments() {
    if (service.equals(ALL_SERVICES)) {
      return "real " + (name == null ? real : name);
    }
    String name = service.indexOf(' ') < 0 ? service : "'" + service + "'";
    return real == null ? "service " + name : "real " + real + " --service " + name;
  }

  /**
   * Returns a copy without the configuration text, which may contain passwords, so that any client
   * may see the copy.
   */
  public ServiceOverride withoutBlock() {
    return new ServiceOverride(
        service,
        real,
        weight,
        admin,
        since,
        deadline,
        then,
        added,
        removed,
        null,
        name,
        lastResort,
        fileWeight,
        except);
  }

  /** Returns a copy with this name for the added server. */
  public ServiceOverride named(@Nullable String otherName) {
    return new ServiceOverride(
        service,
        real,
        weight,
        admin,
        since,
        deadline,
        then,
        added,
        removed,
        block,
        otherName,
        lastResort,
        fileWeight,
        except);
  }

  /** Returns a copy whose drained server does or does not remain the last resort. */
  public ServiceOverride withLastResort(boolean wanted) {
    return new ServiceOverride(
        service,
        real,
        weight,
        admin,
        since,
        deadline,
        then,
        added,
        removed,
        block,
        name,
        wanted,
        fileWeight,
        except);
  }

  /** Returns the server and the exceptions of a drain in all services, for messages. */
  public String labelInAllServices() {
    String label = (name == null ? real : name + " (" + real + ")") + " in all services";
    return except == null
        ? label
        : label
            + " except "
            + String.join(", ", except.subList(0, Math.min(3, except.size())))
            + (except.size() > 3 ? " and " + (except.size() - 3) + " more" : "");
  }

  /** Returns a copy with these exceptions from a drain in all services. */
  public ServiceOverride withExceptions(List<String> others) {
    return new ServiceOverride(
        service,
        real,
        weight,
        admin,
        since,
        deadline,
        then,
        added,
        removed,
        block,
        name,
        lastResort,
        fileWeight,
        others);
  }

  /** Returns a copy with another weight, which is ipvsadm's if {@code inFile} is not null. */
  public ServiceOverride withWeight(@Nullable Integer other, @Nullable Integer inFile) {
    return new ServiceOverride(
        service,
        real,
        other,
        admin,
        since,
        deadline,
        then,
        added,
        removed,
        block,
        name,
        lastResort,
        inFile,
        except);
  }
}
