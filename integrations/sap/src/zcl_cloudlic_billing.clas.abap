"! Posts the invoices and credit notes of cloudlicenses, each once.
"!
"! A row of ZCLOUDLIC_POST is inserted in the database transaction that posts the document,
"! so there are both or neither, and its key keeps a second run from posting again.
CLASS zcl_cloudlic_billing DEFINITION PUBLIC FINAL CREATE PUBLIC.
  PUBLIC SECTION.
    TYPES: BEGIN OF ty_settings,
             company_code    TYPE bukrs,
             revenue_account TYPE hkont,
             profit_center   TYPE prctr,
             first_month     TYPE spmon,
             posting_date    TYPE d,
             test_run        TYPE abap_bool,
           END OF ty_settings.

    METHODS constructor
      IMPORTING settings TYPE ty_settings.

    METHODS run
      RETURNING VALUE(result) TYPE REF TO zcl_cloudlic_log.

  PRIVATE SECTION.
    DATA settings TYPE ty_settings.
    DATA log TYPE REF TO zcl_cloudlic_log.
    DATA page TYPE REF TO zcl_cloudlic_json.

    METHODS read_page
      IMPORTING cursor TYPE string
      RAISING   zcx_cloudlic.

    METHODS process
      IMPORTING path TYPE string
      RAISING   zcx_cloudlic.

    "! Tells whether a document that voids none is this report's to post.
    METHODS is_due
      IMPORTING path          TYPE string
      RETURNING VALUE(result) TYPE abap_bool
      RAISING   zcx_cloudlic.

    "! Tells whether the customer is asked for total_with_tax. Otherwise the vendor's own invoice adds the tax.
    METHODS is_final
      IMPORTING path          TYPE string
      RETURNING VALUE(result) TYPE abap_bool.

    "! Returns the code for the tax that an invoice states. Of several it takes the usual one.
    METHODS tax_code_of
      IMPORTING path          TYPE string
                usual         TYPE mwskz
      RETURNING VALUE(result) TYPE mwskz
      RAISING   zcx_cloudlic.

    METHODS invoice_at
      IMPORTING path          TYPE string
      RETURNING VALUE(result) TYPE zcl_cloudlic_document=>ty_invoice.

    METHODS posted
      IMPORTING id            TYPE string
      RETURNING VALUE(result) TYPE zcloudlic_post
      RAISING   zcx_cloudlic.

    METHODS accounts_of
      IMPORTING crm_account   TYPE string
      RETURNING VALUE(result) TYPE zcloudlic_post
      RAISING   zcx_cloudlic.

    METHODS document_of
      IMPORTING path          TYPE string
                entry         TYPE zcloudlic_post
      RETURNING VALUE(result) TYPE REF TO zcl_cloudlic_document
      RAISING   zcx_cloudlic.

    METHODS post
      IMPORTING document TYPE REF TO zcl_cloudlic_document
                entry    TYPE zcloudlic_post
      RAISING   zcx_cloudlic.

    METHODS call_bapi
      IMPORTING document      TYPE REF TO zcl_cloudlic_document
      RETURNING VALUE(result) TYPE awkey
      RAISING   zcx_cloudlic.
ENDCLASS.


CLASS zcl_cloudlic_billing IMPLEMENTATION.
  METHOD constructor.
    me->settings = settings.
  ENDMETHOD.

  METHOD run.
    DATA cursor TYPE string.

    log = NEW #( ).
    result = log.
    " To the end of the list: a credit note of today may have the month of any invoice.
    DO.
      TRY.
          read_page( cursor ).
        CATCH zcx_cloudlic INTO DATA(error).
          log->failed( subject = `invoices` error = error ).
          RETURN.
      ENDTRY.
      DATA(paths) = page->elements( `/items` ).
      LOOP AT paths INTO DATA(path).
        TRY.
            process( path ).
          CATCH zcx_cloudlic INTO error.
            log->failed( subject = page->get( path && `/invoice_id` ) error = error ).
        ENDTRY.
      ENDLOOP.
      cursor = page->get( `/next_cursor` ).
      IF cursor IS INITIAL.
        RETURN.
      ENDIF.
    ENDDO.
  ENDMETHOD.

  METHOD read_page.
    DATA(path) = `/api/v1/billing/invoices?limit=100`.
    IF cursor IS NOT INITIAL.
      path = |{ path }&cursor={ escape( val = cursor format = cl_abap_format=>e_url_full ) }|.
    ENDIF.
    DATA(reply) = zcl_cloudlic_api=>send( path ).
    IF reply-status <> 200.
      RAISE EXCEPTION TYPE zcx_cloudlic EXPORTING text = zcl_cloudlic_api=>problem( reply ).
    ENDIF.
    page = reply-json.
  ENDMETHOD.

  METHOD process.
    DATA(id) = page->get( path && `/invoice_id` ).
    DATA(entry) = posted( id ).
    " A document that comes to 0 has nothing to post.
    IF entry IS NOT INITIAL OR page->get( path && `/state` ) = `void` OR page->get( path && `/total` ) CO `0.`.
      RETURN.
    ENDIF.
    DATA(voided) = page->get( path && `/voids` ).
    IF voided IS INITIAL.
      IF is_due( path ) = abap_false.
        RETURN.
      ENDIF.
      entry = posted( page->get( path && `/corrects` ) ).
      IF entry IS INITIAL.
        entry = accounts_of( page->get( path && `/crm_account_id` ) ).
      ENDIF.
      entry-as_invoiced = is_final( path ).
      IF entry-as_invoiced = abap_true.
        entry-mwskz = tax_code_of( path = path usual = entry-mwskz ).
      ENDIF.
    ELSE.
      " It mirrors the document that it cancels, with its accounts and tax code, if that was ever posted.
      entry = posted( voided ).
      IF entry IS INITIAL.
        RETURN.
      ENDIF.
    ENDIF.
    entry-invoice_id = id.
    entry-budat = settings-posting_date.
    CLEAR entry-awkey.
    post( document = document_of( path = path entry = entry ) entry = entry ).
  ENDMETHOD.

  METHOD is_due.
    DATA first_id TYPE zcloudlic_post-invoice_id.

    DATA(first_period) = |{ settings-first_month(4) }-{ settings-first_month+4(2) }|.
    DATA(corrected) = page->get( path && `/corrects` ).
    DATA(replaced) = page->get( path && `/replaces` ).
    IF page->get( path && `/period` ) >= first_period.
      result = abap_true.
    ELSEIF corrected IS NOT INITIAL.
      " Whoever has posted the earlier months has also posted what was issued until the first month was over.
      DATA(issued_at) = page->get( path && `/issued_at` ).
      DATA(original) = posted( corrected ).
      result = xsdbool( issued_at(7) > first_period OR original IS NOT INITIAL ).
    ELSEIF replaced IS NOT INITIAL OR page->get( path && `/revision` ) <> `1`.
      " The invoice that it replaces is reversed if it was posted. After a restore, that one has another id.
      IF replaced IS INITIAL.
        replaced = page->get( path && `/invoice_id` ).
      ENDIF.
      first_id = replace( val = replaced regex = `-r\d+$` with = `` ).
      DATA(later_ids) = |{ first_id }-r%|.
      SELECT COUNT(*) FROM zcloudlic_post WHERE invoice_id = @first_id OR invoice_id LIKE @later_ids INTO @DATA(found).
      result = xsdbool( found > 0 ).
    ENDIF.
  ENDMETHOD.

  METHOD is_final.
    " A vendor that has entered neither tax nor address can't be using these documents as its invoices.
    result = xsdbool( page->get( path && `/statement` ) <> `true`
                      AND ( page->get( path && `/tax/category` ) IS NOT INITIAL
                            OR page->get( path && `/seller/street` ) IS NOT INITIAL ) ).
  ENDMETHOD.

  METHOD tax_code_of.
    DATA fitting TYPE STANDARD TABLE OF mwskz WITH EMPTY KEY.

    result = usual.
    SELECT category, rate, mwskz FROM zcloudlic_tax ORDER BY mwskz INTO TABLE @DATA(codes).
    IF sy-subrc <> 0.
      RETURN. " the document is refused unless that code gives the invoice's amount
    ENDIF.
    DATA(category) = page->get( path && `/tax/category` ).
    IF category IS INITIAL.
      category = `none`.
    ENDIF.
    DATA(rate) = zcl_cloudlic_format=>to_minor( text = |0{ page->get( path && `/tax/rate` ) }| decimals = 2 ).
    LOOP AT codes INTO DATA(code).
      IF to_lower( |{ code-category }| ) = category
          AND zcl_cloudlic_format=>to_minor( text = |0{ code-rate }| decimals = 2 ) = rate.
        APPEND code-mwskz TO fitting.
      ENDIF.
    ENDLOOP.
    IF lines( fitting ) = 1.
      result = fitting[ 1 ].
    ELSEIF NOT line_exists( fitting[ table_line = usual ] ).
      DATA(percent) = zcl_cloudlic_format=>to_text( minor = rate decimals = 2 ).
      RAISE EXCEPTION TYPE zcx_cloudlic
        EXPORTING text = |ZCLOUDLIC_TAX needs one tax code for { category } at { percent } %, or the customer's own|.
    ENDIF.
  ENDMETHOD.

  METHOD invoice_at.
    result = VALUE #(
      id     = page->get( path && `/invoice_id` )
      number = page->get( path && `/number` )
      period = page->get( path && `/period` )
      day    = replace( val = page->get( path && `/issued_at` ) sub = `-` with = `` occ = 0 )
      total  = page->get( path && `/total` )
      gross  = page->get( path && `/total_with_tax` ) ).
    DATA(due_date) = page->get( path && `/due_date` ).
    IF due_date IS NOT INITIAL.
      result-due = replace( val = due_date sub = `-` with = `` occ = 0 ).
    ELSEIF is_final( path ) = abap_true.
      result-due = result-day. " on receipt
    ENDIF.
    DATA(items) = page->elements( path && `/line_items` ).
    LOOP AT items INTO DATA(item).
      APPEND VALUE #( text = page->get( item && `/description` ) amount = page->get( item && `/amount` ) )
        TO result-lines.
    ENDLOOP.
  ENDMETHOD.

  METHOD posted.
    DATA key TYPE zcloudlic_post-invoice_id.

    key = id.
    SELECT SINGLE * FROM zcloudlic_post WHERE invoice_id = @key INTO @result.
    " Only an exit that commits within the BAPI leaves such a row.
    IF sy-subrc = 0 AND result-awkey IS INITIAL.
      RAISE EXCEPTION TYPE zcx_cloudlic
        EXPORTING text = |a posting was interrupted: if it left no document, delete { id } from ZCLOUDLIC_POST|.
    ENDIF.
  ENDMETHOD.

  METHOD accounts_of.
    DATA account TYPE zcloudlic_cust-crm_account.
    DATA number TYPE kunnr.

    account = zcl_cloudlic_format=>padded( crm_account ).
    IF strlen( account ) <= 10.
      number = account.
    ENDIF.
    SELECT kunnr, mwskz FROM zcloudlic_cust
      WHERE crm_account = @account OR ( crm_account = @space AND kunnr = @number )
      ORDER BY kunnr INTO TABLE @DATA(customers).
    IF sy-subrc <> 0 OR lines( customers ) > 1 OR account IS INITIAL.
      RAISE EXCEPTION TYPE zcx_cloudlic
        EXPORTING text = |ZCLOUDLIC_CUST needs exactly one customer for account "{ crm_account }"|.
    ENDIF.
    result = VALUE #( bukrs = settings-company_code
                      hkont = settings-revenue_account
                      prctr = settings-profit_center
                      kunnr = customers[ 1 ]-kunnr
                      mwskz = customers[ 1 ]-mwskz ).
  ENDMETHOD.

  METHOD document_of.
    DATA taxes TYPE zcl_cloudlic_document=>ty_taxes.
    DATA stored TYPE bseg-wrbtr.

    DATA(invoice) = invoice_at( path ).
    DATA(currency) = zcl_cloudlic_currency=>by_iso( page->get( path && `/currency` ) ).
    result = NEW #( invoice = invoice accounts = entry currency = currency ).

    IF entry-mwskz IS NOT INITIAL.
      " An overflow in the direct assignment of a method's result can't be caught.
      DATA(net) = zcl_cloudlic_format=>to_text( minor = result->net decimals = 2 ).
      TRY.
          stored = net.
          stored = abs( stored ).
        CATCH cx_sy_conversion_overflow.
          RAISE EXCEPTION TYPE zcx_cloudlic EXPORTING text = |{ invoice-total } is too large for a document|.
      ENDTRY.
      CALL FUNCTION 'CALCULATE_TAX_FROM_NET_AMOUNT'
        EXPORTING
          i_bukrs       = entry-bukrs
          i_mwskz       = entry-mwskz
          i_waers       = currency-waers
          i_wrbtr       = stored
        TABLES
          t_mwdat       = taxes
        EXCEPTIONS
          error_message = 1
          OTHERS        = 2.
      IF sy-subrc <> 0.
        RAISE EXCEPTION TYPE zcx_cloudlic
          EXPORTING text = |tax code { entry-mwskz } can't be calculated in company code { entry-bukrs }|.
      ENDIF.
    ENDIF.
    result->complete( taxes ).
  ENDMETHOD.

  METHOD post.
    DATA(id) = CONV string( entry-invoice_id ).
    IF settings-test_run = abap_true.
      call_bapi( document ).
      log->done( subject = id text = `would be posted` ).
      RETURN.
    ENDIF.

    " Otherwise another process writes the document later, and may fail after the row is committed.
    SET UPDATE TASK LOCAL.
    INSERT zcloudlic_post FROM @entry.
    IF sy-subrc <> 0.
      RETURN. " another run was faster
    ENDIF.
    TRY.
        DATA(awkey) = call_bapi( document ).
      CATCH zcx_cloudlic INTO DATA(error).
        CALL FUNCTION 'BAPI_TRANSACTION_ROLLBACK'.
        RAISE EXCEPTION error.
    ENDTRY.
    UPDATE zcloudlic_post SET awkey = @awkey WHERE invoice_id = @entry-invoice_id.
    CALL FUNCTION 'BAPI_TRANSACTION_COMMIT'.
    log->done( subject = id text = |document { awkey }| ).
  ENDMETHOD.

  METHOD call_bapi.
    DATA messages TYPE STANDARD TABLE OF bapiret2 WITH DEFAULT KEY.
    DATA reasons TYPE string_table.

    " A function module may change its tables, so it gets copies.
    DATA(receivables) = document->receivables.
    DATA(revenues) = document->revenues.
    DATA(taxes) = document->taxes.
    DATA(amounts) = document->amounts.
    IF settings-test_run = abap_true.
      CALL FUNCTION 'BAPI_ACC_DOCUMENT_CHECK'
        EXPORTING
          documentheader    = document->header
        TABLES
          accountreceivable = receivables
          accountgl         = revenues
          accounttax        = taxes
          currencyamount    = amounts
          return            = messages.
    ELSE.
      CALL FUNCTION 'BAPI_ACC_DOCUMENT_POST'
        EXPORTING
          documentheader    = document->header
        IMPORTING
          obj_key           = result
        TABLES
          accountreceivable = receivables
          accountgl         = revenues
          accounttax        = taxes
          currencyamount    = amounts
          return            = messages.
    ENDIF.
    LOOP AT messages INTO DATA(message) WHERE type = 'E' OR type = 'A' OR type = 'X'.
      APPEND |{ message-message }| TO reasons.
    ENDLOOP.
    IF reasons IS NOT INITIAL.
      RAISE EXCEPTION TYPE zcx_cloudlic EXPORTING text = concat_lines_of( table = reasons sep = `; ` ).
    ENDIF.
  ENDMETHOD.
ENDCLASS.
