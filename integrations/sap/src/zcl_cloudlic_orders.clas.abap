"! Generates the licenses of released sales order items whose material is in ZCLOUDLIC_PROD.
CLASS zcl_cloudlic_orders DEFINITION PUBLIC FINAL CREATE PRIVATE.
  PUBLIC SECTION.
    TYPES: BEGIN OF ty_scope,
             sales_org TYPE vkorg,
             since     TYPE d,
             orders    TYPE RANGE OF vbeln_va,
             test_run  TYPE abap_bool,
           END OF ty_scope.

    CLASS-METHODS run
      IMPORTING scope         TYPE ty_scope
      RETURNING VALUE(result) TYPE REF TO zcl_cloudlic_log.

  PRIVATE SECTION.
    TYPES: BEGIN OF ty_row,
             vbeln  TYPE vbak-vbeln,
             kunnr  TYPE vbak-kunnr,
             waerk  TYPE vbak-waerk,
             posnr  TYPE vbap-posnr,
             matnr  TYPE vbap-matnr,
             arktx  TYPE vbap-arktx,
             kwmeng TYPE vbap-kwmeng,
             netwr  TYPE vbap-netwr,
           END OF ty_row.

    CLASS-METHODS item_of
      IMPORTING row           TYPE ty_row
      RETURNING VALUE(result) TYPE zcl_cloudlic_license=>ty_item
      RAISING   zcx_cloudlic.

    CLASS-METHODS add_contract
      IMPORTING row  TYPE ty_row
      CHANGING  item TYPE zcl_cloudlic_license=>ty_item
      RAISING   zcx_cloudlic.

    CLASS-METHODS add_customer
      IMPORTING row  TYPE ty_row
      CHANGING  item TYPE zcl_cloudlic_license=>ty_item
      RAISING   zcx_cloudlic.
ENDCLASS.


CLASS zcl_cloudlic_orders IMPLEMENTATION.
  METHOD run.
    DATA rows TYPE STANDARD TABLE OF ty_row WITH EMPTY KEY.

    result = NEW #( ).
    " The transpiler of the tests takes a structure's field in this query for a subtraction.
    DATA(sales_org) = scope-sales_org.
    DATA(since) = scope-since.

    " Orders, not quotations or returns; complete; and not blocked for delivery or by credit.
    SELECT DISTINCT head~vbeln, head~kunnr, head~waerk, line~posnr, line~matnr, line~arktx, line~kwmeng, line~netwr
      FROM vbak AS head
      INNER JOIN vbap AS line ON line~vbeln = head~vbeln
      INNER JOIN zcloudlic_prod AS prod ON prod~matnr = line~matnr
      WHERE head~vkorg = @sales_org AND head~erdat >= @since AND head~vbeln IN @scope-orders
        AND head~vbtyp = 'C' AND head~uvall = 'C' AND line~uvall = 'C' AND line~abgru = @space
        AND head~lifsk = @space AND head~cmgst <> 'B' AND head~cmgst <> 'C'
      ORDER BY head~vbeln, line~posnr
      INTO TABLE @rows.
    IF sy-subrc <> 0.
      RETURN.
    ENDIF.

    LOOP AT rows INTO DATA(row).
      SELECT SINGLE license_id FROM zcloudlic_order WHERE vbeln = @row-vbeln AND posnr = @row-posnr INTO @DATA(known).
      IF sy-subrc = 0 AND known IS NOT INITIAL.
        CONTINUE.
      ENDIF.
      DATA(subject) = |{ row-vbeln }/{ row-posnr }|.
      TRY.
          IF scope-test_run = abap_true.
            result->done( subject = subject text = |would send { zcl_cloudlic_license=>request( item_of( row ) ) }| ).
          ELSE.
            result->done( subject = subject text = zcl_cloudlic_license=>generate( item_of( row ) ) ).
          ENDIF.
        CATCH zcx_cloudlic INTO DATA(error).
          result->failed( subject = subject error = error ).
      ENDTRY.
    ENDLOOP.
  ENDMETHOD.

  METHOD item_of.
    SELECT SINGLE * FROM zcloudlic_prod WHERE matnr = @row-matnr AND waers = @row-waerk INTO @DATA(product).
    IF sy-subrc <> 0.
      RAISE EXCEPTION TYPE zcx_cloudlic EXPORTING text = |ZCLOUDLIC_PROD has no { row-matnr } in { row-waerk }|.
    ENDIF.
    " A table can't tell a forgotten price from 0, and a raised price would only count later.
    IF product-overage_seats > 0 AND product-overage_price = 0.
      RAISE EXCEPTION TYPE zcx_cloudlic
        EXPORTING text = |{ row-matnr } in { row-waerk } has overage seats, but no price in ZCLOUDLIC_PROD|.
    ENDIF.
    IF frac( row-kwmeng ) <> 0 OR row-kwmeng > 100000000.
      RAISE EXCEPTION TYPE zcx_cloudlic EXPORTING text = |{ row-kwmeng } is no number of seats|.
    ENDIF.
    DATA(currency) = zcl_cloudlic_currency=>by_key( row-waerk ).
    DATA(fee) = zcl_cloudlic_format=>stored_minor( row-netwr ).
    DATA(price) = zcl_cloudlic_format=>stored_minor( product-overage_price ).
    result = VALUE #( order         = row-vbeln
                      position      = row-posnr
                      product       = product-product
                      product_name  = row-arktx
                      version       = product-version_range
                      seats         = row-kwmeng
                      overage_seats = product-overage_seats
                      monthly_fee   = zcl_cloudlic_format=>to_text( minor = fee decimals = currency-decimals )
                      overage_price = zcl_cloudlic_format=>to_text( minor = price decimals = currency-decimals )
                      currency      = currency-iso
                      auto_renew    = product-auto_renew
                      billing_cycle = product-billing_cycle
                      add_on        = product-add_on ).
    add_contract( EXPORTING row = row CHANGING item = result ).
    add_customer( EXPORTING row = row CHANGING item = result ).
  ENDMETHOD.

  METHOD add_contract.
    " An item without contract data of its own has those of the header, whose position is 0.
    SELECT vposn, vbegdat, venddat FROM veda
      WHERE vbeln = @row-vbeln AND ( vposn = @row-posnr OR vposn = '000000' )
      ORDER BY vposn DESCENDING
      INTO TABLE @DATA(contracts).
    READ TABLE contracts INDEX 1 INTO DATA(contract).
    IF sy-subrc <> 0 OR contract-vbegdat IS INITIAL OR contract-venddat IS INITIAL.
      RAISE EXCEPTION TYPE zcx_cloudlic EXPORTING text = `the contract data need a start and an end, or 31.12.9999`.
    ENDIF.
    item-first_day = contract-vbegdat.
    item-last_day = contract-venddat.
  ENDMETHOD.

  METHOD add_customer.
    SELECT SINGLE * FROM zcloudlic_cust WHERE kunnr = @row-kunnr INTO @DATA(customer).
    IF sy-subrc <> 0.
      RAISE EXCEPTION TYPE zcx_cloudlic EXPORTING text = |ZCLOUDLIC_CUST has no customer { row-kunnr }|.
    ENDIF.
    item-customer = COND string( WHEN customer-crm_account IS INITIAL THEN row-kunnr ELSE customer-crm_account ).
    item-tenant = customer-tenant.
    item-contact = customer-contact.
    SELECT SINGLE name1 FROM kna1 WHERE kunnr = @row-kunnr INTO @DATA(name).
    item-customer_name = name.
  ENDMETHOD.
ENDCLASS.
