/**
 * Translates the desired service table into the contents of the BPF maps, while packets keep
 * flowing.
 *
 * <p>{@code XdpPlane} passes each table to {@link ServiceMapWriter} on the core thread, which works
 * in these steps:
 *
 * <ol>
 *   <li>{@link ServiceSupportChecker} has already filtered out what the data plane cannot
 *       implement. {@link CapacityCheck} trims what does not fit into the maps.
 *   <li>For each changed service, {@link ServerSetUpdater} works out the changes of its servers.
 *       {@link RealServerManager} applies them, and {@link ServerForwardingWriter} writes how
 *       packets reach each server.
 *   <li>{@link ScheduleWriter} writes the service's new schedule, from which the BPF programs
 *       choose servers.
 *   <li>{@link BlockListWriter} and {@link PlaneFeatureWriter} write the blocked networks and the
 *       plane-wide settings.
 * </ol>
 *
 * <p>The maps identify services and servers by index. A removed service or server keeps its index
 * while connections refer to it. {@link PlaneService} holds the Java-side state, which {@link
 * AdoptedPlaneReader} rebuilds from the maps after a restart of the daemon. Other threads read only
 * {@link ServiceSnapshot} and {@link TrafficCounters}, and look up local addresses for imported
 * connections.
 */
@NullMarked
package dev.sluice.plane.xdp.service;

import org.jspecify.annotations.NullMarked;
