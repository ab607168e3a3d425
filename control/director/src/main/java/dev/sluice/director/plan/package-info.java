/**
 * Describes the desired state of the services, computed from a configuration without side effects.
 * {@link ServicePlan} is the central value, with {@link ServiceGroups}, {@link VipOwnerIndex} and
 * {@link FirewallMarkRules} for its parts. {@link ServiceNameLookup} resolves configured names, and
 * {@link ServiceTableApplyResult} describes how much of a plan the data plane has accepted.
 */
@NullMarked
package dev.sluice.director.plan;

import org.jspecify.annotations.NullMarked;
