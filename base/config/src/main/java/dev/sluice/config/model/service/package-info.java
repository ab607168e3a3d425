/**
 * The configuration records for load balancing. {@link VirtualServer} and {@link RealServer}
 * describe a service and its backends. The other records cover groups, firewall marks, sites, and
 * service discovery from DNS, files and Kubernetes.
 */
@NullMarked
package dev.sluice.config.model.service;

import org.jspecify.annotations.NullMarked;
