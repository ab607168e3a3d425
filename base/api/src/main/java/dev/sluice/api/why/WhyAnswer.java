package dev.sluice.api.why;

import dev.sluice.api.Api;
import dev.sluice.api.event.Event;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.VrrpReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The answer to {@code why}: one object, and what decided on its state. */
public sealed interface WhyAnswer permits Why, WhyAnnounced, WhyReal, WhyService {
  /**
   * The kinds of objects. A {@code vip} is an announced one, or that of an instance; else its
   * services.
   */
  List<String> KINDS = List.of("instance", "vip", "real", "service");

  /** The changes of state before this daemon started, the newest first; null: unknown. */
  @Nullable List<Event> earlier();

  /** The answer of a line of JSON. It names no type, but each has a field that the others lack. */
  static WhyAnswer from(String json) {
    Map<?, ?> fields = (Map<?, ?>) Api.from(Object.class, json);
    if (fields.containsKey("announced")) {
      return Api.from(WhyAnnounced.class, json);
    }
    if (fields.containsKey("places")) {
      return Api.from(WhyReal.class, json);
    }
    return fields.containsKey("services")
        ? Api.from(WhyService.class, json)
        : Api.from(Why.class, json);
  }

  /**
   * The answer of a daemon that only tells its whole status.
   *
   * @param report at least with the services of this name
   * @return null: there is none of this kind and name
   */
  static @Nullable WhyAnswer of(StatusReport report, String kind, String name) {
    Optional<Why> instance =
        instance(kind, name, report.vrrp()).map(found -> Why.of(report, found));
    if (instance.isPresent()) {
      return instance.get();
    }
    return switch (kind) {
      case "instance" -> null;
      case "real" -> {
        WhyReal real = WhyReal.of(report, name);
        yield real.places().isEmpty() ? null : real;
      }
      default -> {
        WhyService services = WhyService.of(report, name);
        yield services.services().isEmpty() ? null : services;
      }
    };
  }

  /** The instance of this name, or that has this address. */
  static Optional<VrrpReport> instance(String kind, String name, List<VrrpReport> all) {
    Predicate<VrrpReport> meant =
        switch (kind) {
          case "instance" -> one -> one.name().equals(name);
          // As it stands in the configuration, with the length of its network.
          case "vip" -> one -> one.vips().contains(name.replaceFirst("/.*", ""));
          default -> _ -> false;
        };
    return all.stream().filter(meant).findFirst();
  }
}
