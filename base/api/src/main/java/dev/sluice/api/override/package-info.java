/** Runtime overrides of services and real servers, and their stored form. */
@NullMarked
package dev.sluice.api.override;

import org.jspecify.annotations.NullMarked;
