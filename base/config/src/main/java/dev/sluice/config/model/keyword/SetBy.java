package dev.sluice.config.model.keyword;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Names the configuration keyword that sets a record component, where the keyword cannot be derived
 * from the component's name. {@code sluice diff} prints this keyword when the component has
 * changed.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface SetBy {
  /**
   * The keyword, or an empty string if the component's values are keywords themselves or need none.
   */
  String value();

  /**
   * The keyword to use when the component belongs to a nested block, if it differs from {@link
   * #value}.
   */
  String inner() default "";
}
