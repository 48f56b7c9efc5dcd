"! Generates one license for an order item, however often it is asked.
"!
"! The server tells requests apart by order and product, so a request whose product could change
"! between two tries could make two licenses. It is therefore stored in ZCLOUDLIC_ORDER before it
"! is sent, and dropped only if the server says that it has made no license.
CLASS zcl_cloudlic_license DEFINITION PUBLIC FINAL CREATE PRIVATE.
  PUBLIC SECTION.
    TYPES:
      "! Numbers and dates may be as the database or as OData has them. Amounts are external
      "! (1200 for 1200 yen), and the currency is an ISO code.
      BEGIN OF ty_item,
        order         TYPE string,
        position      TYPE posnr_va,
        customer      TYPE string,
        customer_name TYPE string,
        tenant        TYPE string,
        contact       TYPE string,
        product       TYPE string,
        product_name  TYPE string,
        version       TYPE string,
        seats         TYPE i,
        overage_seats TYPE i,
        monthly_fee   TYPE string,
        overage_price TYPE string,
        currency      TYPE string,
        first_day     TYPE string,
        last_day      TYPE string,
        auto_renew    TYPE abap_bool,
        billing_cycle TYPE string,
        add_on        TYPE abap_bool,
      END OF ty_item.

    "! Returns the license's id. It commits, so don't call it while an order is being saved.
    CLASS-METHODS generate
      IMPORTING item          TYPE ty_item
      RETURNING VALUE(result) TYPE string
      RAISING   zcx_cloudlic.

    "! Returns the body of the request for an item.
    CLASS-METHODS request
      IMPORTING item          TYPE ty_item
      RETURNING VALUE(result) TYPE string
      RAISING   zcx_cloudlic.

  PRIVATE SECTION.
    CLASS-METHODS remember
      IMPORTING item          TYPE ty_item
      RETURNING VALUE(result) TYPE zcloudlic_order
      RAISING   zcx_cloudlic.

    CLASS-METHODS amount
      IMPORTING text          TYPE string
      RETURNING VALUE(result) TYPE string
      RAISING   zcx_cloudlic.

    CLASS-METHODS member
      IMPORTING name          TYPE string
                text          TYPE string
      RETURNING VALUE(result) TYPE string.
ENDCLASS.


CLASS zcl_cloudlic_license IMPLEMENTATION.
  METHOD generate.
    DATA(entry) = remember( item ).
    IF entry-license_id IS INITIAL.
      DATA(reply) = zcl_cloudlic_api=>send( path = `/api/v1/licenses/generate` body = entry-request_body ).
      DATA(code) = reply-json->get( `/code` ).
      " opportunity_conflict names the license that the order got in another way.
      IF reply-status = 200 OR reply-status = 201 OR code = `opportunity_conflict`.
        entry-license_id = reply-json->get( `/license_id` ).
      ENDIF.
      IF entry-license_id IS INITIAL.
        " A wrong key or a busy server says nothing about earlier tries. These codes do.
        CASE code.
          WHEN `invalid_field` OR `already_exists` OR `license_not_active` OR `plan_limit_exceeded`.
            DELETE FROM zcloudlic_order WHERE vbeln = @entry-vbeln AND posnr = @entry-posnr AND license_id = @space.
            COMMIT WORK.
        ENDCASE.
        DATA(problem) = zcl_cloudlic_api=>problem( reply ).
        " An add-on helps with an overlap, but not with other conflicts, such as with a free trial.
        IF reply-json->get( `/cause` ) = `license_overlaps`.
          problem = |{ problem }; to sell an add-on, use a material with ADD_ON in ZCLOUDLIC_PROD|.
        ENDIF.
        RAISE EXCEPTION TYPE zcx_cloudlic EXPORTING text = problem.
      ENDIF.
      MODIFY zcloudlic_order FROM @entry.
      COMMIT WORK.
    ENDIF.
    result = entry-license_id.
  ENDMETHOD.

  METHOD remember.
    DATA(order) = zcl_cloudlic_format=>padded( item-order ).
    IF order IS INITIAL OR strlen( order ) > 10.
      RAISE EXCEPTION TYPE zcx_cloudlic EXPORTING text = |"{ item-order }" is no order number|.
    ENDIF.
    DATA(entry) = VALUE zcloudlic_order( vbeln = order posnr = item-position product = item-product ).
    SELECT SINGLE * FROM zcloudlic_order WHERE vbeln = @entry-vbeln AND posnr = @entry-posnr INTO @result.
    IF sy-subrc = 0.
      RETURN.
    ENDIF.

    " The server would answer with the other item's license, and these seats would be lost.
    SELECT posnr FROM zcloudlic_order WHERE vbeln = @entry-vbeln AND product = @entry-product
      ORDER BY posnr INTO TABLE @DATA(siblings).
    IF sy-subrc = 0.
      RAISE EXCEPTION TYPE zcx_cloudlic
        EXPORTING text = |item { siblings[ 1 ]-posnr } has { item-product } already: amend its license|.
    ENDIF.

    entry-request_body = request( item ).
    INSERT zcloudlic_order FROM @entry.
    IF sy-subrc <> 0.
      RAISE EXCEPTION TYPE zcx_cloudlic EXPORTING text = `another run is sending this item`.
    ENDIF.
    COMMIT WORK.
    result = entry.
  ENDMETHOD.

  METHOD request.
    DATA(last_day) = zcl_cloudlic_format=>iso_date( item-last_day ).
    IF last_day = zcl_cloudlic_format=>endless.
      CLEAR last_day.
    ENDIF.
    " The server refuses to renew what has no end.
    DATA(renews) = COND string( WHEN item-auto_renew = abap_true AND last_day IS NOT INITIAL THEN `true` ELSE `false` ).
    DATA(add_on) = COND string( WHEN item-add_on = abap_true THEN `,"add_on":true` ELSE `` ).

    result = |\{{ member( name = `crm_opportunity_id` text = zcl_cloudlic_format=>padded( item-order ) ) },|
      && |"customer":\{{ member( name = `crm_account_id` text = zcl_cloudlic_format=>padded( item-customer ) ) },|
      && |{ member( name = `name` text = item-customer_name ) },|
      && |{ member( name = `tenant_id` text = item-tenant ) },|
      && |{ member( name = `contact_email` text = item-contact ) }\},|
      && |"product":\{{ member( name = `id` text = item-product ) },|
      && |{ member( name = `name` text = item-product_name ) },|
      && |{ member( name = `version` text = item-version ) }\},|
      && |"entitlement":\{"total_licenses":{ item-seats + item-overage_seats },|
      && |"commit_qty":{ item-seats },"max_overage":{ item-overage_seats },|
      && |"pricing":\{"commit_fee_monthly":{ amount( item-monthly_fee ) },|
      && |"overage_per_use":{ amount( item-overage_price ) },|
      && |{ member( name = `currency` text = item-currency ) }\}\},|
      && |"contract":\{{ member( name = `start_date` text = zcl_cloudlic_format=>iso_date( item-first_day ) ) },|
      && |{ member( name = `end_date` text = last_day ) },"auto_renew":{ renews },|
      && |{ member( name = `billing_cycle` text = to_lower( item-billing_cycle ) ) }\}{ add_on }\}|.
  ENDMETHOD.

  METHOD amount.
    " No currency has more than four decimals. The server knows how many this one has.
    result = zcl_cloudlic_format=>to_text( minor    = zcl_cloudlic_format=>to_minor( text = text decimals = 4 )
                                           decimals = 4 ).
  ENDMETHOD.

  METHOD member.
    result = |"{ name }":{ zcl_cloudlic_json=>quote( text ) }|.
  ENDMETHOD.
ENDCLASS.
