# A Slack app that can post to one channel, and do nothing else. See docs/administrators/handle-alerts.md.
display_information:
  name: cloudlicenses
  description: Alerts about your licenses, and requests that wait for your decision
features:
  bot_user:
    display_name: cloudlicenses
oauth_config:
  scopes:
    bot:
      - incoming-webhook
